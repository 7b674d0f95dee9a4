import { sumOf } from "../../engine/kernel/collections.ts";
import { normalQuantile } from "../../engine/world/network/normal.ts";

/**
 * The two-sided confidence level. With a hundred correct comparisons, about one table in ten shows a spurious
 * difference.
 */
export const CONFIDENCE = 0.999;

/** Converts a two-sided confidence level to a number of standard deviations. */
export function deviations(confidence: number): number {
  return normalQuantile((1 + confidence) / 2);
}

/** A closed interval. If it has no upper bound, `high` is `Infinity`, which becomes null in JSON. */
export interface Interval {
  readonly low: number;
  readonly high: number;
}

/**
 * Returns a confidence interval for a sample's quantile, based on the binomial distribution of ranks. Given
 * `otherSize`, it returns the interval in which the quantile of another sample of that size should lie.
 *
 * Nothing is known above the largest value, so for a small sample the upper bound is `Infinity`.
 *
 * @param sorted in ascending order
 */
export function quantileInterval(
  sorted: readonly number[],
  quantile: number,
  otherSize = Infinity,
): Interval {
  const size = sorted.length;
  const effective = 1 / (1 / size + 1 / otherSize);
  const spread = deviations(CONFIDENCE) * Math.sqrt((quantile * (1 - quantile)) / effective) * size;
  const lowest = Math.min(size - 1, Math.max(0, Math.round(quantile * size - spread - 1)));
  const highest = Math.round(quantile * size + spread);
  return { low: sorted[lowest] ?? Number.NaN, high: sorted[highest] ?? Infinity };
}

/** Returns the Wilson score interval of a proportion, which is also valid at 0 and 1. */
export function shareInterval(count: number, size: number, confidence = CONFIDENCE): Interval {
  const z = deviations(confidence);
  const share = count / size;
  const scale = 1 + (z * z) / size;
  const centre = (share + (z * z) / (2 * size)) / scale;
  const half = (z / scale) * Math.sqrt((share * (1 - share)) / size + (z * z) / (4 * size * size));
  return { low: Math.max(0, centre - half), high: Math.min(1, centre + half) };
}

function isWithin({ low, high }: Interval, value: number, slack = 0): boolean {
  return value >= low - slack && value <= high + slack;
}

/**
 * Returns the probability of at most `most` successes in `size` trials with success probability `share`, by
 * Poisson approximation.
 */
export function atMost(most: number, size: number, share: number): number {
  const mean = size * share;
  let term = Math.exp(-mean);
  let sum = term;
  for (let count = 1; count <= most; count++) {
    term *= mean / count;
    sum += term;
  }
  return Math.min(1, sum);
}

export interface Comparison {
  readonly table: string;
  readonly what: string;
  readonly published: number;
  readonly ours: number;
  /**
   * The interval in which the published number must lie if it agrees with our result. It is a single point if
   * our result is deterministic.
   */
  readonly interval: Interval;
  /** The source of the simulated number: the cache itself or its placement, or a separate simulation. */
  readonly by: "cache" | "simulation";
  /** The verdict is `shown` if the numbers are not expected to agree. `remark` then says why. */
  readonly verdict: "agrees" | "differs" | "shown";
  readonly remark?: string;
}

/** Compares the published number with the interval. `slack` is the rounding error of its last digit. */
export function judged(finding: Omit<Comparison, "verdict">, slack = 0): Comparison {
  const { interval, published } = finding;
  return { ...finding, verdict: isWithin(interval, published, slack) ? "agrees" : "differs" };
}

/** Returns the comparison fields for an outcome that the cache showed in `count` of `size` trials. */
export function measuredShare(count: number, size: number): Pick<Comparison, "ours" | "interval" | "by"> {
  return { ours: count / size, interval: shareInterval(count, size), by: "cache" };
}

/** Returns the comparison fields for a result of the cache that has no sampling error. */
export function exactly(ours: number): Pick<Comparison, "ours" | "interval" | "by"> {
  return { ours, interval: { low: ours, high: ours }, by: "cache" };
}

/** Waits within a run are correlated, so their confidence intervals come from this many independent runs. */
export const RUN_COUNT = 20;
/** Student's t for 99.9% and 19 degrees of freedom. */
const STUDENT_T = 3.883;

/** Returns the comparison fields for the mean of `RUN_COUNT` values. */
export function meanOfRuns(values: readonly number[]): Pick<Comparison, "ours" | "interval"> {
  const ours = sumOf(values, (each) => each) / values.length;
  const variance = sumOf(values, (each) => (each - ours) * (each - ours)) / (values.length - 1);
  const half = STUDENT_T * Math.sqrt(variance / values.length);
  return { ours, interval: { low: ours - half, high: ours + half } };
}
