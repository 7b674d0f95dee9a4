/** The object that a script receives. */
import type { Clock } from "@phyxius/clock";
import type { Cache } from "../../../src/index.ts";
import type { ActiveFault, ScriptFault } from "../../engine/run/script/script-faults.ts";

export interface LinkOptions {
  /** Affects only messages from the first argument to the second. Default: both directions. */
  readonly oneWay?: boolean | undefined;
}

export interface QueryOptions {
  /** Gives up the query. The origin's setting `abandoned` decides whether its work goes on. */
  readonly signal?: AbortSignal | undefined;
}

/** Queries reject with an error whose `code` is `origin-overloaded` or `origin-down`. */
export interface SimOrigin {
  /** Returns a copy of the value that the key had when the origin began to serve the query. */
  readonly get: <T = unknown>(key: string, options?: QueryOptions) => Promise<T | undefined>;
  /** Commits when the query ends. */
  readonly set: (key: string, value: unknown, options?: QueryOptions) => Promise<void>;
  readonly delete: (key: string, options?: QueryOptions) => Promise<void>;
  /** The committed data, for setup and assertions. Using it takes no time and no capacity. */
  readonly data: Map<string, unknown>;
  /** How many queries have been sent so far, and how many are being served or waiting now. */
  stats(): { readonly queries: number; readonly running: number; readonly queued: number };
}

export interface Sim {
  readonly seed: number;
  /** The names of all nodes. */
  readonly nodes: readonly string[];
  /**
   * The cache on a node. The object stays valid across restarts. Calls reject with `UnavailableError` while the node is down, and with
   * `IndeterminateError` if it crashes before it responds.
   */
  node(name: string): Cache;
  /**
   * The running node that leads a key: the Multi-Paxos leader, the primary, or the head of the chain. If several claim to, the one
   * with the latest term.
   *
   * @throws Error if the policy has no leaders, or the key has none now
   */
  leader(key: string): string;
  /** The database behind the cache. Needs the option `origin`. */
  readonly origin: SimOrigin;

  /** Milliseconds of virtual time since the nodes were started. */
  now(): number;
  /** A number in [0, 1) that the seed decides. */
  random(): number;
  /** The true virtual time, for code that takes a `Clock`. */
  readonly clock: Clock;
  sleep(ms: number): Promise<void>;
  /**
   * Repeats `check` until it neither throws nor returns `false`, and returns its result. After `timeoutMs` of virtual time
   * (default: 60,000) it rejects with the last error. Attempts are `intervalMs` apart (default: 100).
   */
  eventually<T>(
    check: () => T | Promise<T>,
    options?: { readonly timeoutMs?: number | undefined; readonly intervalMs?: number | undefined },
  ): Promise<T>;

  /** Drops all messages between two groups of nodes. `right` defaults to all other nodes. */
  partition(left: readonly string[], right?: readonly string[], options?: LinkOptions): ActiveFault;
  /** Adds latency to every message that is sent between two nodes. */
  delay(from: string, to: string, ms: number, options?: LinkOptions): ActiveFault;
  /** Loses each message between two nodes with a probability from 0 to 1. */
  drop(from: string, to: string, share: number, options?: LinkOptions): ActiveFault;
  /** Holds the messages between two nodes until they are released. */
  hold(from: string, to: string, options?: LinkOptions): ActiveFault;
  /** Delivers the held messages between two nodes in order, and stops holding them. */
  release(from: string, to: string, options?: LinkOptions): void;
  /** Ends all network faults that the script has started. Crashed nodes stay down. */
  heal(): void;

  /** Stops a node at once. It loses its memory, and keeps what it has synced to disk unless `disk` is `"lost"`. */
  crash(name: string, options?: { readonly disk?: "kept" | "lost" | undefined }): void;
  /** Starts a node, after crashing it if it is up. Resolves when it has caught up, or 5 s after its start if it cannot. */
  restart(name: string): Promise<void>;
  /** Freezes a node for `ms`, or until `resume`. Its messages, timers and calls wait. */
  pause(name: string, ms?: number): ActiveFault;
  resume(name: string): void;
  /** Sets a node's wall clock ahead of the true time, or behind it if `ms` is negative. */
  skew(name: string, ms: number): ActiveFault;
  /** Starts a fault of any kind, such as `{ kind: "duplicate", share: 0.5, lastsMs: 2000 }`. */
  fault(fault: ScriptFault): ActiveFault;
}

export type Script = (sim: Sim) => unknown;
