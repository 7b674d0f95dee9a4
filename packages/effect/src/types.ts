import type { Clock } from "@phyxius/clock";
import type { Context } from "./context.ts";
import type { CancelToken } from "./cancel-token.ts";
import type { Timeout } from "./errors.ts";
import type { EmitFn } from "./events.ts";
import type { IdGenerator } from "./ids.ts";
import type { Result } from "./result.ts";

/**
 * The options of a run. Passing an `env`, or a context derived from one, makes the run a child of that
 * operation.
 */
export interface RunOptions {
  readonly clock?: Clock | undefined;
  /** Interrupts the run when it is cancelled. */
  readonly cancel?: CancelToken | undefined;
  /** Makes the identifiers of this run and its children. A counter by default. */
  readonly generateId?: IdGenerator | undefined;
}

export interface EffectOptions {
  readonly emit?: EmitFn | undefined;
}

export interface RetryPolicy {
  /** The maximum number of attempts, including the first. */
  readonly maxAttempts: number;
  /** The wait before the second attempt. */
  readonly baseDelayMs: number;
  /** The maximum delay between attempts. Unlimited by default. */
  readonly maxDelayMs?: number | undefined;
  /** The factor by which each delay grows. Default: 2. */
  readonly backoffFactor?: number | undefined;
}

/** A handle for awaiting, polling or interrupting a running effect. */
export interface Fiber<E, A> {
  readonly id: string;
  /** Waits for the fiber's result. An interrupted fiber fails with `{ _tag: "Interrupted" }`. */
  join(): Effect<E, A>;
  /** Interrupts the fiber, and waits until its finalizers have run. */
  interrupt(): Effect<never, void>;
  /** Returns the fiber's result without waiting, or undefined if it is still running. */
  poll(): Effect<never, Result<E, A> | undefined>;
}

/** A description of work. Nothing runs until `unsafeRunPromise` or `run`, and each of them runs it anew. */
export interface Effect<E, A> {
  /** Runs the effect and resolves with its result. Never rejects. */
  unsafeRunPromise(env?: RunOptions | Context): Promise<Result<E, A>>;
  /** Runs the effect, and resolves with its value or rejects with its error. */
  run(context?: RunOptions | Context): Promise<A>;
  map<B>(fn: (value: A) => B): Effect<E, B>;
  flatMap<E2, B>(fn: (value: A) => Effect<E2, B>): Effect<E | E2, B>;
  /** Recovers from failures and from defects, never from interruption. */
  catch<E2, B>(fn: (error: E) => Effect<E2, B>): Effect<E2, A | B>;
  /** Interrupts the effect if it has not finished within `ms`, and fails with `{ _tag: "Timeout" }`. */
  timeout(ms: number): Effect<E | Timeout, A>;
  /** Tries again after a failure or defect, with growing waits. Stops at once when interrupted. */
  retry(policy: RetryPolicy): Effect<E, A>;
  /** Starts the effect as a child of the current fiber, and yields its handle. */
  fork(): Effect<never, Fiber<E, A>>;
  /** Runs the clean-up, uninterrupted, if this effect is interrupted. */
  onInterrupt(cleanup: () => Effect<unknown, unknown>): Effect<E, A>;
  /** Makes a value visible inside this effect. The key `"clock"` sets the clock its waits use. */
  withContext<T>(key: string, value: T): Effect<E, A>;
}
