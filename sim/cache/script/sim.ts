/** The object that a script for the cache receives. */
import type { Cache } from "../../../src/index.ts";
import type { BaseSim } from "../../campaign/script/sim.ts";

export interface QueryOptions {
  /**
   * Aborts the query. The origin's `abandoned` setting decides whether the origin still finishes the work.
   */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The simulated database behind the cache. Failed queries reject with an error whose `code` is
 * `origin-overloaded` or `origin-down`. After `origin-down`, a write may have committed.
 */
export interface SimOrigin {
  /** Returns a copy of the value that the key had when the origin began to serve the query. */
  readonly get: <T = unknown>(key: string, options?: QueryOptions) => Promise<T | undefined>;
  /** Writes a value. The write commits when the query ends. */
  readonly set: (key: string, value: unknown, options?: QueryOptions) => Promise<void>;
  readonly delete: (key: string, options?: QueryOptions) => Promise<void>;
  /** The committed data, for setup and assertions. Using it takes no time and no capacity. */
  readonly data: Map<string, unknown>;
  /** How many queries have been sent so far, and how many are being served or waiting now. */
  stats(): { readonly queries: number; readonly running: number; readonly queued: number };
}

export interface Sim extends BaseSim {
  /**
   * The cache on a node. The object stays valid across restarts. Calls reject with `UnavailableError` while
   * the node is down, and with `IndeterminateError` if it crashes before it responds.
   */
  node(name: string): Cache;
  /**
   * The running node that leads a key: the Multi-Paxos leader, the primary, or the head of the chain. If
   * several claim to, the one with the latest term.
   *
   * @throws Error if the policy has no leaders, or the key has none now
   */
  leader(key: string): string;
  /** The database behind the cache. Needs the option `origin`. */
  readonly origin: SimOrigin;
}

export type Script = (sim: Sim) => unknown;
