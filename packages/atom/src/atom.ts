import type { Instant } from "@phyxius/clock";

/** One state of an atom. */
export interface AtomSnapshot<T> {
  readonly value: T;
  readonly version: number;
  /** When the atom took this value. */
  readonly at: Instant;
}

/** The change that a watcher receives. */
export interface Change<T> {
  readonly from: T;
  readonly to: T;
  readonly versionFrom: number;
  readonly versionTo: number;
  readonly at: Instant;
  /** The `cause` that was passed to the update, if any. */
  readonly cause: unknown;
}

export interface UpdateOptions {
  /** Any value that explains the change. It is passed to the watchers and not stored. */
  readonly cause?: unknown;
}

/** A watcher may be asynchronous. It is not awaited, but a rejection is reported like a thrown error. */
export type Watcher<T> = (change: Change<T>) => void | Promise<void>;

export interface AtomOptions<T> {
  /** Compares values. An update to an equal value is skipped. Default: `Object.is`. */
  readonly equals?: ((current: T, next: T) => boolean) | undefined;
  /** The version of the initial value. 0 by default. */
  readonly baseVersion?: number | undefined;
  /** How many snapshots to keep, the current one included: a whole number, or `Infinity`. 1 by default. */
  readonly historySize?: number | undefined;
  /** Receives the errors of watchers, which are otherwise ignored. Its own errors are ignored too. */
  readonly onWatcherError?: ((error: unknown, change: Change<T>) => void) | undefined;
}

/**
 * A value that changes atomically. Each change has a version and a timestamp, and is reported to watchers.
 *
 * An update from inside one of the atom's own watchers or update functions throws an `AtomReentrancyError`.
 */
export interface Atom<T> {
  deref(): T;
  /** The same as `deref`. */
  get(): T;
  version(): number;
  /** Replaces the value with the result of `fn`, and returns the current value. */
  swap(fn: (current: T) => T, options?: UpdateOptions): T;
  /** The same as `swap`. */
  update(fn: (current: T) => T, options?: UpdateOptions): T;
  /** Replaces the value unconditionally, and returns the current value. */
  reset(value: T, options?: UpdateOptions): T;
  /** Replaces the value if it equals `expected`, and tells whether it did. */
  compareAndSet(expected: T, next: T, options?: UpdateOptions): boolean;
  snapshot(): AtomSnapshot<T>;
  /**
   * Calls `fn` synchronously after each change, in order of registration. Registering the same function again
   * has no effect. Returns a function that removes the watcher.
   */
  watch(fn: Watcher<T>): () => void;
  /** The last snapshots, oldest first; the last one is the current. */
  history(): readonly AtomSnapshot<T>[];
  /** Forgets all snapshots but the current one. */
  clearHistory(): void;
}
