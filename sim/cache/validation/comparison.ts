import { normalQuantile } from "../../engine/world/network/normal.ts";

/** Two-sided. With a hundred correct comparisons, about one table in ten has a number that seems wrong. */
export const CONFIDENCE = 0.999;

/** The same as a number of standard deviations. */
export function deviations(confidence: number): number {
  return normalQuantile((1 + confidence) / 2);
}

/** Includes both ends. Without an upper end it is `Infinity`, which becomes null in JSON. */
export interface Interval {
  readonly low: number;
  readonly high: number;
}

/**
 * The interval of a sample's quantile. Its ranks have a binomial distribution. With the size of another
 * sample, the interval in which the quantile of that sample should be.
 *
 * Nothing is known above the largest value. So a small sample has no upper end, which is `Infinity`.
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

/** Wilson's score interval of a share, which also works at 0 and 1. */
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
 * The probability that at most `most` of `size` trials succeed, if each does so with the probability `share`.
 * Computed as a Poisson sum.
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

/** A published number beside the simulated one. */
export interface Comparison {
  readonly table: string;
  /** The cell of the table, in words. */
  readonly what: string;
  readonly published: number;
  readonly ours: number;
  /**
   * The interval in which the published number must lie if both are right. A single point if chance plays no
   * part.
   */
  readonly interval: Interval;
  /** The source of the simulated number: the cache itself or its placement, or a separate simulation. */
  readonly by: "cache" | "simulation";
  /** `shown` if the numbers need not agree. The remark says why. */
  readonly verdict: "agrees" | "differs" | "shown";
  readonly remark?: string;
}

/** Compares the published number with the interval. `slack` is the rounding error of its last digit. */
export function judged(finding: Omit<Comparison, "verdict">, slack = 0): Comparison {
  const { interval, published } = finding;
  return { ...finding, verdict: isWithin(interval, published, slack) ? "agrees" : "differs" };
}

/** What the cache has shown in `count` of `size` trials. */
export function measuredShare(count: number, size: number): Pick<Comparison, "ours" | "interval" | "by"> {
  return { ours: count / size, interval: shareInterval(count, size), by: "cache" };
}
