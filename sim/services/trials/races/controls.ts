import type { Outcome } from "../outcome.ts";
import type { Difference } from "./differences.ts";

/**
 * How many requests were accepted before the first rejection, with and without the race, and the counter that
 * was wrong.
 */
export interface LimitCounts {
  readonly difference: Difference;
  readonly countWithOverlap: number;
  readonly countInSequence: number;
}

/** The control runs and other context that a race is compared with. */
export interface Controls {
  /** The sequential orders run so far. For a request that is tested alone, just that request. */
  readonly orders: readonly Outcome[];
  /**
   * Repeated runs of the sequential orders. If an order can end in several states, `orders` has a run for
   * each state.
   */
  readonly reruns?: readonly Outcome[];
  /**
   * A sequential run with both requests in the same clock second. It is made only if a duplicate value is
   * found.
   */
  readonly inOneSecond?: Outcome;
  /**
   * Baseline runs, null until made: one with no request, and one of each request alone if only that request
   * was accepted.
   */
  readonly parts: { readonly alone: readonly (Outcome | undefined)[]; readonly untouched: Outcome } | null;
  /**
   * The strings that each user sent, by user number. Null if the users are allowed to see each other's data.
   */
  readonly privateTexts: ReadonlyMap<number, ReadonlySet<unknown>> | null;
  /** All values that clients have sent since the system started. */
  readonly sentValues?: ReadonlySet<unknown>;
  /**
   * The table fields, as named by `placeOf`, that were corrupted by races already found for this pair of
   * requests.
   */
  readonly blamed?: ReadonlySet<string>;
  /**
   * A randomly incremented number that, over many runs, changes less in this race than in the sequential
   * orders.
   */
  readonly lostAmount?: Difference | undefined;
  /**
   * How many requests get past a limit with and without the race. Measured only if a counter with a TTL
   * missed a request.
   */
  readonly limit?: LimitCounts;
}
