import type { Outcome } from "../outcome.ts";
import type { Difference } from "./differences.ts";

/** How many requests were accepted until the first rejection, and the counter that is wrong. */
export interface LimitCounts {
  readonly difference: Difference;
  readonly countWithOverlap: number;
  readonly countInSequence: number;
}

/** What a race is compared with. */
export interface Controls {
  /** The sequential orders that have run, or the request alone if it is tried alone. */
  readonly orders: readonly Outcome[];
  /** The further runs of those orders. If an order ends in several states, `orders` has a run for each. */
  readonly reruns?: readonly Outcome[];
  /** One order within one second of the clock. It runs only if a value is repeated. */
  readonly inOneSecond?: Outcome;
  /** No request, and alone each request that was accepted beside a refused one. Null while they have not run. */
  readonly parts: { readonly alone: readonly (Outcome | undefined)[]; readonly untouched: Outcome } | null;
  /** The texts that each user has sent, by the number of the user. Null if the users may see each other's data. */
  readonly privateTexts: ReadonlyMap<number, ReadonlySet<unknown>> | null;
  /** What clients have sent since the start. */
  readonly sentValues?: ReadonlySet<unknown>;
  /** The places that other races of the pair have damaged. See `placeOf`. */
  readonly blamed?: ReadonlySet<string>;
  /** A random number that many runs of this race have moved less than the sequential orders do. */
  readonly lostAmount?: Difference | undefined;
  /** Counted only if an expiring key has missed one of the requests. */
  readonly limit?: LimitCounts;
}
