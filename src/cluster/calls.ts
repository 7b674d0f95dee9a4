/**
 * Manages the addresses that a node dials: the configured ones, whose DNS names are resolved periodically, and those learned from
 * peers. Each address is dialed until the node there is linked, and again whenever that link is lost.
 */
import { inBackground } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { after } from "../base/timers.ts";
import { Call, type CallHost, type CallOutcome } from "./call.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Endpoint } from "./sockets.ts";

/** The interval between DNS lookups: short while some node is missing, and long otherwise. */
const LOOKUP_MS = { missing: 1000, complete: 10_000 };

export interface Called {
  readonly address: string;
  readonly outcome: CallOutcome;
  /** The entry of the `members` option that led to this address, or null if the address was learned from a peer. */
  readonly given: string | null;
  /** True if a configured DNS name once resolved to this address, but no longer does. */
  readonly isWithdrawn: boolean;
}

/** Whether another node has responded at the address where `node` was last met. */
export function hasSuccessor(node: string, call: Called | undefined): boolean {
  return call?.outcome.status === "node" && call.outcome.node !== node;
}

export interface CallsOptions extends Omit<CallHost, "onVain"> {
  /** The host names or addresses from the `members` option. */
  readonly given: readonly Endpoint[];
}

export interface Calls {
  /** Returns the current status of every address. */
  report(): readonly Called[];
  /** Starts dialing an address at which a node may be reachable. */
  learn(endpoint: Endpoint): void;
  /** Records a node's current address. Its former addresses are no longer dialed unless they are configured, because pods move. */
  noteMet(node: string, endpoint: Endpoint): void;
  /** Redials the node immediately, after its link was lost. */
  recall(node: string): void;
  /** Stops dialing the node's addresses, except for configured ones. */
  forget(node: string): void;
  stop(): void;
}

export function createCalls(options: CallsOptions): Calls {
  const { sockets, given, onChange } = options;
  const clock = inBackground(options.clock);
  const calls = new Map<string, Call>();
  const host: CallHost = {
    ...options,
    clock,
    onVain: (endpoint) => void calls.delete(nameOfEndpoint(endpoint)),
  };
  /** The DNS names whose lookup failed, with the error messages. */
  const unknown = new Map<string, string>();
  /** True until every configured name has been looked up once. */
  let isOpen = given.length > 0;
  let isStopped = false;

  function call(endpoint: Endpoint, from: string | null): void {
    const address = nameOfEndpoint(endpoint);
    const known = calls.get(address);
    if (known !== undefined) {
      known.given ??= from;
      known.isWithdrawn &&= from === null;
      return;
    }
    const made = new Call(host, endpoint, from);
    calls.set(address, made);
    void made.begin();
  }

  async function lookUp({ host, port }: Endpoint): Promise<void> {
    const from = nameOfEndpoint({ host, port });
    try {
      const found = (await sockets.resolve(host)).map((address) => ({ host: address, port }));
      if (isStopped) return;
      unknown.delete(from);
      const addresses = new Set(found.map(nameOfEndpoint));
      for (const [address, known] of calls) {
        if (known.given !== from || addresses.has(address)) continue;
        known.given = null;
        known.isWithdrawn = true;
        // The name no longer resolves to this address, and no node was ever found there.
        if (known.owner === null) drop(address, known);
      }
      for (const endpoint of found) call(endpoint, from);
    } catch (error) {
      unknown.set(from, messageOf(error));
    }
  }

  function drop(address: string, known: Call): void {
    known.stop();
    calls.delete(address);
  }

  async function lookUpAll(): Promise<void> {
    await Promise.all(given.map(lookUp));
    if (isStopped) return;
    isOpen = false;
    onChange();
    const isMissing = unknown.size > 0 || [...calls.values()].some((known) => !known.isMet());
    after(clock, isMissing ? LOOKUP_MS.missing : LOOKUP_MS.complete, () => void lookUpAll());
  }
  if (given.length > 0) void lookUpAll();

  return {
    report() {
      const called = [...calls].map(([address, { outcome, given: from, isWithdrawn }]) => ({
        address,
        outcome,
        given: from,
        isWithdrawn,
      }));
      const unfound = [...unknown].map(([address, why]): Called => ({
        address,
        outcome: { status: "silent", why },
        given: address,
        isWithdrawn: false,
      }));
      const open: Called[] = isOpen
        ? [{ address: "", outcome: { status: "open" }, given: "", isWithdrawn: false }]
        : [];
      return [...called, ...unfound, ...open];
    },
    learn: (endpoint) => call(endpoint, null),
    noteMet(node, endpoint) {
      const met = nameOfEndpoint(endpoint);
      for (const [address, known] of calls)
        if (known.owner === node && known.given === null && address !== met) drop(address, known);
      const there = calls.get(met);
      if (there !== undefined && there.owner !== null && there.owner !== node) {
        // Another node now has this address. Reset the owner, or it would not be dialed while the old owner is linked elsewhere.
        there.owner = null;
        void there.begin();
      }
      call(endpoint, null);
    },
    recall(node) {
      for (const known of calls.values()) if (known.owner === node) void known.begin();
    },
    forget(node) {
      for (const [address, known] of calls) {
        if (known.owner !== node) continue;
        // A configured address is kept until its name no longer resolves to it.
        known.owner = null;
        if (known.given === null) drop(address, known);
      }
    },
    stop() {
      isStopped = true;
      for (const known of calls.values()) known.stop();
    },
  };
}
