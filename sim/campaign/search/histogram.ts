/**
 * A histogram of whole numbers with bars that get wider for larger numbers. So its size is bounded, and
 * merging is exact. With n bars for each octave, the error of a quantile is at most one nth.
 */
import { countEach } from "../../engine/kernel/collections.ts";

/** The number of each bar and the count in it, in ascending order. */
export type Bars = readonly (readonly [bar: number, count: number])[];

/**
 * Numbers up to `perOctave`, which must be a power of two, have bars of their own. For larger ones, the
 * leading bits decide.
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

/** The largest number in a bar. */
export function upperEndOf(bar: number, perOctave: number): number {
  return lowerEndOf(bar + 1, perOctave) - 1;
}

/** The smallest number in a bar. */
export function lowerEndOf(bar: number, perOctave: number): number {
  if (bar < perOctave) return bar;
  const octave = Math.floor(bar / perOctave) - 1;
  let end = (bar % perOctave) + perOctave;
  for (let i = 0; i < octave; i++) end *= 2;
  return end;
}

export function barsOf(values: readonly number[], perOctave: number): Bars {
  return sorted(countEach(values.map((value) => barOf(value, perOctave))));
}

export function mergeBars(a: Bars, b: Bars): Bars {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const counts = new Map(a);
  for (const [bar, count] of b) counts.set(bar, (counts.get(bar) ?? 0) + count);
  return sorted(counts);
}

/** The bar with the value at a rank, counted from 1. Null if there are fewer values. */
export function barAtRank(bars: Bars, rank: number): number | null {
  let seen = 0;
  for (const [bar, count] of bars) {
    seen += count;
    if (seen >= rank) return bar;
  }
  return null;
}

function sorted(counts: ReadonlyMap<number, number>): Bars {
  return [...counts].sort(([a], [b]) => a - b);
}
