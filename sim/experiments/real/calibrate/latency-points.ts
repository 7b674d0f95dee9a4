import { quantileOf } from "../../../engine/check/measures/measure.ts";

/** A measured distribution: shares, and the milliseconds that they do not exceed. From 0 to 1. */
export type LatencyPoints = readonly (readonly [share: number, ms: number])[];

const SHARES = [0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 0.999, 1];

/** @param measured milliseconds, at least one, in any order */
export function pointsOf(measured: readonly number[]): LatencyPoints {
  const sorted = measured.toSorted((a, b) => a - b);
  // A share that only a few values stand for says nothing.
  return SHARES.filter((share) => share === 1 || (1 - share) * sorted.length >= 1).map((share) => [
    share,
    quantileOf(sorted, share) as number,
  ]);
}
