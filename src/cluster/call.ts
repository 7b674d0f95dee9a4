import type { Clock, TimerHandle } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { after } from "../base/timers.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Refusal } from "./identity.ts";
import { type Connection, type Endpoint, SocketError, type Sockets } from "./sockets.ts";

/** The initial delay before redialing after a failed call. It doubles with each further failure. */
const RETRY_MS = 50;
/** The longest redial delay. A restarted node relies on every node that knows it calling within this time. */
export const RETRY_MS_MAX = 300;
/**
 * The redial delay after a rejection, which is longer because the peer is unlikely to decide differently
 * soon.
 */
const TURNED_AWAY_MS = 1000;
/** The connect timeout, after which the address counts as silent. */
const CONNECT_MS = 2000;
/**
 * An address that was only learned from peers, and where no node was ever found, is given up after this many
 * calls.
 */
const LEARNED_ADDRESS_CALLS_MAX = 20;

/**
 * The result of the latest completed attempt to connect to an address, or "open" before the first one
 * completes.
 */
export type CallOutcome =
  | { readonly status: "open" }
  | { readonly status: "node"; readonly node: string }
  | { readonly status: "self" }
  /** The connection was refused, so no node is listening at the address. */
  | { readonly status: "refused" }
  | { readonly status: "silent"; readonly why: string }
  | ({ readonly status: "turned-away" } & Refusal);

export interface CallHost {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: () => number;
  readonly isLinked: (node: string) => boolean;
  /**
   * Runs the handshake on a new connection.
   * @param end receives the outcome. It may be called more than once, and the last outcome wins.
   */
  readonly talk: (connection: Connection, endpoint: Endpoint, end: (outcome: CallOutcome) => void) => void;
  /** Called when connections are refused at the address where the node was last seen. */
  readonly onGone: (node: string, endpoint: Endpoint) => void;
  readonly onChange: () => void;
  /** Called to give up an address that was only learned from peers, and where no node was ever found. */
  readonly onGiveUp: (endpoint: Endpoint) => void;
}

/** Dials one address repeatedly, with backoff, until the node there is linked. */
export class Call {
  readonly endpoint: Endpoint;
  outcome: CallOutcome = { status: "open" };
  /** The entry of the `members` option that resolves to this address, or null if none does. */
  given: string | null;
  /** True if a configured DNS name once resolved to this address, but no longer does. */
  isWithdrawn = false;
  /** The name of the node that was last found at this address. */
  owner: string | null = null;
  private failures = 0;
  private isCalling = false;
  private timer: TimerHandle | null = null;

  private readonly host: CallHost;
  private isStopped = false;

  constructor(host: CallHost, endpoint: Endpoint, from: string | null) {
    this.host = host;
    this.endpoint = endpoint;
    this.given = from;
  }

  async begin(): Promise<void> {
    this.timer?.cancel();
    this.timer = null;
    if (this.isStopped || this.isCalling || this.outcome.status === "self") return;
    if (this.owner !== null && this.host.isLinked(this.owner)) {
      this.end({ status: "node", node: this.owner });
      return;
    }
    this.isCalling = true;
    try {
      const connection = await this.connect();
      if (this.isStopped) connection.destroy();
      else this.host.talk(connection, this.endpoint, (outcome) => this.end(outcome));
    } catch (error) {
      this.end(
        this.isNobodyThere(error) ? { status: "refused" } : { status: "silent", why: messageOf(error) },
      );
    }
  }

  isMet(): boolean {
    return this.outcome.status === "self" || (this.owner !== null && this.host.isLinked(this.owner));
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private isNobodyThere(error: unknown): boolean {
    if (!(error instanceof SocketError)) return false;
    if (error.code === "refused") return true;
    // `localhost` may resolve to ::1 on a machine without IPv6. Treat the resulting error as a refused
    // connection, unless a node was seen at this address before, in which case the error means that local
    // ports ran out.
    return error.code === "address-not-available" && this.endpoint.host === "::1" && this.owner === null;
  }

  private connect(): Promise<Connection> {
    return new Promise((resolve, reject) => {
      let isLate = false;
      const limit = after(this.host.clock, CONNECT_MS, () => {
        isLate = true;
        const what = `no connection to ${nameOfEndpoint(this.endpoint)}: no answer came`;
        reject(new SocketError("timed-out", what));
      });
      this.host.sockets.connect(this.endpoint).then(
        (connection) => {
          limit.cancel();
          if (isLate) connection.destroy();
          else resolve(connection);
        },
        (error: unknown) => {
          limit.cancel();
          reject(error);
        },
      );
    });
  }

  private end(outcome: CallOutcome): void {
    this.isCalling = false;
    if (this.isStopped) return;
    const before = this.outcome;
    this.outcome = outcome;
    if (outcome.status === "node") this.owner = outcome.node;
    if (outcome.status === "refused" && this.owner !== null && !this.host.isLinked(this.owner))
      this.host.onGone(this.owner, this.endpoint);
    if (outcome.status === "node" || outcome.status === "self") this.failures = 0;
    else this.retry(outcome.status === "turned-away");
    if (JSON.stringify(before) !== JSON.stringify(outcome)) this.host.onChange();
  }

  private retry(isSlow: boolean): void {
    if (this.owner === null && this.given === null && this.failures >= LEARNED_ADDRESS_CALLS_MAX) {
      this.host.onGiveUp(this.endpoint);
      return;
    }
    const waitMs = isSlow
      ? TURNED_AWAY_MS
      : Math.min(RETRY_MS_MAX, RETRY_MS * (1 << Math.min(this.failures++, 8)));
    this.timer?.cancel();
    this.timer = after(this.host.clock, waitMs * (1 - this.host.random() / 2), () => void this.begin());
  }
}
