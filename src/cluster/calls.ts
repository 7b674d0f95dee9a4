/**
 * Whom a node calls: the addresses that it was given, looked up again and again where they are names, and those of nodes that
 * it has heard of. Each is called until a node is linked that answers there, and again when the link is gone.
 */
import { inBackground } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { after } from "../base/timers.ts";
import { Call, type CallHost, type CallOutcome } from "./call.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Endpoint } from "./sockets.ts";

/** How often names are looked up: while somebody is missing, and otherwise. */
const LOOKUP_MS = { missing: 1000, complete: 10_000 };

export interface Called {
  readonly address: string;
  readonly outcome: CallOutcome;
  /** As it was given in the options; null for one that was heard of. */
  readonly given: string | null;
  /** It was given by a name that does not stand for it any more. */
  readonly isWithdrawn: boolean;
}

/** Whether another node has responded at the address where `node` was last met. */
export function hasSuccessor(node: string, call: Called | undefined): boolean {
  return call?.outcome.status === "node" && call.outcome.node !== node;
}

export interface CallsOptions extends Omit<CallHost, "onVain"> {
  /** As in the options: names of hosts, or addresses. */
  readonly given: readonly Endpoint[];
}

export interface Calls {
  /** What is known of every address. */
  report(): readonly Called[];
  /** A node may be reached there. */
  learn(endpoint: Endpoint): void;
  /** The node was met there. Where else it was met before is not called any more, unless it was given: pods move. */
  noteMet(node: string, endpoint: Endpoint): void;
  /** The link to the node is gone: calls it at once. */
  recall(node: string): void;
  /** Does not call it any more, unless it was given. */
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
  /** Names that could not be looked up, and why. */
  const unknown = new Map<string, string>();
  /** Not all names have been looked up once. */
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
        // The name does not stand for it any more, and nobody was ever met there.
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
        // The address has changed hands. It would not be called as long as its former replica is linked elsewhere.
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
        // One that was given is dropped when its name does not stand for it any more.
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
