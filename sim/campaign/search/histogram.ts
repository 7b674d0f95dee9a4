/**
 * A histogram of integers whose buckets ("bars") widen logarithmically, so its size is bounded and merging is
 * exact. With n buckets per doubling, a quantile's relative error is at most 1/n.
 */
import { countEach, mergeByKey } from "../../engine/kernel/collections.ts";

/** Each bucket's index and count, in ascending order of index. */
export type Bars = readonly (readonly [bar: number, count: number])[];

/**
 * A value's bucket index. Values below `perOctave`, which must be a power of two, each get their own bucket.
 * Larger values are bucketed by their leading bits.
 */
export function barOf(value: number, perOctave: number): number {
  if (value < perOctave) return value;
  let octave = 0;
  let rest = value;
  while (rest >= 2 * perOctave) {
    rest = Math.floor(rest / 2);
    octave++;
  }
  return octave * perOctave + rest;
}

/** The largest value in a bucket. */
export function upperEndOf(bar: number, perOctave: number): number {
  return lowerEndOf(bar + 1, perOctave) - 1;
}

/** The smallest value in a bucket. */
export function lowerEndOf(bar: number, perOctave: number): number {
  if (bar < perOctave) return bar;
  const octave = Math.floor(bar / perOctave) - 1;
  let end = (bar % perOctave) + perOctave;
  for (let i = 0; i < octave; i++) end *= 2;
  return end;
}

export function barsOf(values: readonly number[], perOctave: number): Bars {
  return [...countEach(values.map((value) => barOf(value, perOctave)))].sort(([a], [b]) => a - b);
}

export function mergeBars(a: Bars, b: Bars): Bars {
  return mergeByKey(
    a,
    b,
    ([bar]) => bar,
    ([bar, x], [, y]) => [bar, x + y] as const,
  );
}

/** The bucket that holds the value at a 1-based rank. Null if there are fewer values than that. */
export function barAtRank(bars: Bars, rank: number): number | null {
  let seen = 0;
  for (const [bar, count] of bars) {
    seen += count;
    if (seen >= rank) return bar;
  }
  return null;
}
