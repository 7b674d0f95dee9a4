import { quantileOf } from "../../../engine/check/measures/measure.ts";

/** A measured latency distribution: pairs of a quantile from 0 to 1 and its latency in milliseconds. */
export type LatencyPoints = readonly (readonly [share: number, ms: number])[];

const SHARES = [0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 0.999, 1];

/** @param measured at least one latency in milliseconds, in any order */
export function pointsOf(measured: readonly number[]): LatencyPoints {
  const sorted = measured.toSorted((a, b) => a - b);
  // Omit percentiles that have too few samples.
  return SHARES.filter((share) => share === 1 || (1 - share) * sorted.length >= 1).map((share) => [
    share,
    quantileOf(sorted, share) as number,
  ]);
}
