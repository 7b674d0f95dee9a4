/**
 * Manages the addresses that a node dials: the configured ones, whose DNS names are resolved periodically,
 * and those learned from peers. Each address is dialed until the node there is linked, and again whenever
 * that link is lost.
 */
import { inBackground } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { after } from "../base/timers.ts";
import { Call, type CallHost, type CallOutcome } from "./call.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Endpoint } from "./sockets.ts";

/** The interval between DNS lookups: short while some node is missing, and long otherwise. */
const LOOKUP_MS = { missing: 1000, complete: 10_000 };

export interface CallStatus {
  readonly address: string;
  readonly outcome: CallOutcome;
  /**
   * The entry of the `members` option that led to this address, or null if the address was learned from a
   * peer.
   */
  readonly given: string | null;
  /** True if a configured DNS name once resolved to this address, but no longer does. */
  readonly isWithdrawn: boolean;
}

/** Whether another node has responded at the address where `node` was last met. */
export function hasSuccessor(node: string, call: CallStatus | undefined): boolean {
  return call?.outcome.status === "node" && call.outcome.node !== node;
}

export interface CallsOptions extends Omit<CallHost, "onGiveUp"> {
  readonly given: readonly Endpoint[];
}

export class Calls {
  private readonly host: CallHost;
  private readonly given: readonly Endpoint[];
  private readonly calls = new Map<string, Call>();
  /** The DNS names whose lookup failed, with the error messages. */
  private readonly unknown = new Map<string, string>();
  /** True until every configured name has been looked up once. */
  private isOpen: boolean;
  private isStopped = false;

  constructor(options: CallsOptions) {
    this.given = options.given;
    this.host = {
      ...options,
      clock: inBackground(options.clock),
      onGiveUp: (endpoint) => void this.calls.delete(nameOfEndpoint(endpoint)),
    };
    this.isOpen = this.given.length > 0;
    if (this.isOpen) void this.lookUpAll();
  }

  report(): readonly CallStatus[] {
    const called = [...this.calls].map(([address, { outcome, given: from, isWithdrawn }]) => ({
      address,
      outcome,
      given: from,
      isWithdrawn,
    }));
    const unfound = [...this.unknown].map(([address, why]): CallStatus => ({
      address,
      outcome: { status: "silent", why },
      given: address,
      isWithdrawn: false,
    }));
    const open: CallStatus[] = this.isOpen
      ? [{ address: "", outcome: { status: "open" }, given: "", isWithdrawn: false }]
      : [];
    return [...called, ...unfound, ...open];
  }

  /** Starts dialing an address at which a node may be reachable. */
  learn(endpoint: Endpoint): void {
    this.call(endpoint, null);
  }

  /**
   * Records a node's current address. Its former addresses are no longer dialed unless they are configured,
   * because pods move.
   */
  noteMet(node: string, endpoint: Endpoint): void {
    const met = nameOfEndpoint(endpoint);
    for (const [address, known] of this.calls)
      if (known.owner === node && known.given === null && address !== met) this.drop(address, known);
    const there = this.calls.get(met);
    if (there !== undefined && there.owner !== null && there.owner !== node) {
      // Another node now has this address. Reset the owner, or the address would not be dialed while the old
      // owner is connected at its new address.
      there.owner = null;
      void there.begin();
    }
    this.call(endpoint, null);
  }

  /** Redials the node immediately, after its link was lost. */
  recall(node: string): void {
    for (const known of this.calls.values()) if (known.owner === node) void known.begin();
  }

  /** Stops dialing the node's addresses, except for configured ones. */
  forget(node: string): void {
    for (const [address, known] of this.calls) {
      if (known.owner !== node) continue;
      // Keep dialing a configured address. It is dropped only when its DNS name no longer resolves to it.
      known.owner = null;
      if (known.given === null) this.drop(address, known);
    }
  }

  stop(): void {
    this.isStopped = true;
    for (const known of this.calls.values()) known.stop();
  }

  private call(endpoint: Endpoint, from: string | null): void {
    const address = nameOfEndpoint(endpoint);
    const known = this.calls.get(address);
    if (known !== undefined) {
      known.given ??= from;
      known.isWithdrawn &&= from === null;
      return;
    }
    const made = new Call(this.host, endpoint, from);
    this.calls.set(address, made);
    void made.begin();
  }

  private async lookUp({ host, port }: Endpoint): Promise<void> {
    const from = nameOfEndpoint({ host, port });
    try {
      const found = (await this.host.sockets.resolve(host)).map((address) => ({ host: address, port }));
      if (this.isStopped) return;
      this.unknown.delete(from);
      const addresses = new Set(found.map(nameOfEndpoint));
      for (const [address, known] of this.calls) {
        if (known.given !== from || addresses.has(address)) continue;
        known.given = null;
        known.isWithdrawn = true;
        // The DNS name no longer resolves to this address. Stop dialing it, unless it belongs to a known
        // node.
        if (known.owner === null) this.drop(address, known);
      }
      for (const endpoint of found) this.call(endpoint, from);
    } catch (error) {
      this.unknown.set(from, messageOf(error));
    }
  }

  private drop(address: string, known: Call): void {
    known.stop();
    this.calls.delete(address);
  }

  private async lookUpAll(): Promise<void> {
    await Promise.all(this.given.map((endpoint) => this.lookUp(endpoint)));
    if (this.isStopped) return;
    this.isOpen = false;
    this.host.onChange();
    const isMissing = this.unknown.size > 0 || [...this.calls.values()].some((known) => !known.isMet());
    after(this.host.clock, isMissing ? LOOKUP_MS.missing : LOOKUP_MS.complete, () => void this.lookUpAll());
  }
}
