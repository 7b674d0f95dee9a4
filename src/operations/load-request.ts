/** What a call asks for that loads what the cache does not have. */

/** Gives the value, or undefined when there is none. */
export type Loader<T> = (key: string) => Promise<T | undefined> | T | undefined;

/** What a call asks for, with every default in its place. Times are milliseconds. */
export interface LoadRequest {
  readonly key: string;
  readonly loader: Loader<unknown>;
  /** Decided by the value if it is a function. */
  readonly ttlMs: number | ((value: unknown) => number);
  readonly staleMs: number;
  readonly negativeTtlMs: number;
  /** How long the load may take, whoever waits for it. */
  readonly loadMs: number;
  /** How long after a failure the loader is left alone; undefined for the usual. */
  readonly pauseMs: number | undefined;
  /** How long this caller waits. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly tags: readonly string[];
  /** How long a load by another node is waited for. */
  readonly waitForOthersMs: number;
  readonly whenUnavailable: "load" | "fail";
  /** Called with how the lookup ended. */
  readonly count: (end: "hits" | "misses" | "getErrors") => void;
  /** Called when this caller waits for the load of another one or for a free slot, after which its own loader may still be called. */
  readonly onWait: () => void;
  /** Identifies the loader call that this load would share with other keys, if it started now. */
  readonly batch?: (() => object) | undefined;
}
