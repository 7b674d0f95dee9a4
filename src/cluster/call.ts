import type { Clock, TimerHandle } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { after } from "../base/timers.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Refusal } from "./identity.ts";
import { type Connection, type Endpoint, SocketError, type Sockets } from "./sockets.ts";

/** The wait after a call that came to nothing; twice as long after each one more. */
const RETRY_MS = 50;
/** No longer: who starts again may count on being called within that time by everybody who knows it. */
export const RETRY_MS_MAX = 300;
/** Whoever turned the node away will hardly have changed its mind. */
const TURNED_AWAY_MS = 1000;
/** After so long without an answer, a machine counts as silent. */
const CONNECT_MS = 2000;
/** An address that was only heard of, and at which nobody was ever met, is given up after so many calls. */
const HEARSAY_CALLS = 20;

/** What came of the last call that has come to an end. */
export type CallOutcome =
  | { readonly status: "open" }
  | { readonly status: "node"; readonly node: string }
  | { readonly status: "self" }
  /** Nobody listens there. */
  | { readonly status: "refused" }
  | { readonly status: "silent"; readonly why: string }
  | ({ readonly status: "turned-away" } & Refusal);

/** What all calls of a node have in common. */
export interface CallHost {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: () => number;
  readonly isLinked: (node: string) => boolean;
  /** Finds out who is there. @param end may be called more than once; the last word counts */
  readonly talk: (connection: Connection, endpoint: Endpoint, end: (outcome: CallOutcome) => void) => void;
  /** Nobody listens at an address at which the node was met before. */
  readonly onGone: (node: string, endpoint: Endpoint) => void;
  /** Something is known that was not, or is otherwise. */
  readonly onChange: () => void;
  /** Nobody was ever met there, and it was only heard of. */
  readonly onVain: (endpoint: Endpoint) => void;
}

/** One address, called again and again. */
export class Call {
  readonly endpoint: Endpoint;
  outcome: CallOutcome = { status: "open" };
  /** As which of the options it was found; null once it is not found so any more. */
  given: string | null;
  /** A name stood for it, and does not any more. */
  isWithdrawn = false;
  /** The node that was last met there. */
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
    // `localhost` may stand for ::1 on a machine without IPv6. Where a node was met, the same error says that ports have run out.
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
    if (this.owner === null && this.given === null && this.failures >= HEARSAY_CALLS) {
      this.host.onVain(this.endpoint);
      return;
    }
    const waitMs = isSlow
      ? TURNED_AWAY_MS
      : Math.min(RETRY_MS_MAX, RETRY_MS * (1 << Math.min(this.failures++, 8)));
    this.timer?.cancel();
    this.timer = after(this.host.clock, waitMs * (1 - this.host.random() / 2), () => void this.begin());
  }
}
