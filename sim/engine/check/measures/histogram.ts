/**
 * Compresses a run's measurements into histograms. A study keeps and resamples the measurements of all its
 * runs, which would otherwise take unbounded memory and time.
 */
import type { Figure } from "./measure.ts";

const EXACT_COUNT_MAX = 10_000;
const BUCKET_RATIO = 1.001;

/**
 * Merges the samples of a long run into buckets that are 0.1% wide. Each bucket is represented by its largest
 * value, so a quantile is still an observed value, and never too low. Zeros and failures have buckets of
 * their own.
 */
export function asHistogram(figure: Figure): Figure {
  if (figure.kind !== "samples" || figure.counts !== undefined || figure.values.length <= EXACT_COUNT_MAX)
    return figure;
  const all = figure.values;
  const values: number[] = [];
  const counts: number[] = [];
  for (let first = 0, end = 1; first < all.length; first = end++) {
    const limit = (all[first] as number) * BUCKET_RATIO;
    while (end < all.length && (all[end] as number) <= limit) end++;
    values.push(all[end - 1] as number);
    counts.push(end - first);
  }
  return { kind: "samples", values, counts };
}
