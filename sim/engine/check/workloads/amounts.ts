import { approximate, fraction, fractionData, fractionOf, greatestDivisor } from "../formats/exact-number.ts";
import type { Data } from "../formats/recorded-history.ts";

/** Converts amounts to integers in a common unit, such as cents, so that sums are exact. */
export interface Scale {
  /** Converts an amount to units. Returns null if it is not a number, or not a whole number of units. */
  unitsOf(value: Data): bigint | null;
  textOf(units: bigint): string;
}

/** A double with more significant digits may have a rounding error, as 0.1 + 0.2 has. */
const DIGITS_EXACT = 14;
/** The largest fraction of a unit that is treated as a floating-point rounding error. */
const ROUNDING = 1e-4;

/** @param values all amounts and sums of a history */
export function createScale(values: Iterable<Data>): Scale {
  let perOne = 1n;
  for (const value of values) {
    if (Number.isInteger(value) || isRounded(value)) continue;
    const denominator = fractionOf(value)?.denominator ?? 1n;
    perOne *= denominator / greatestDivisor(perOne, denominator);
  }
  return {
    unitsOf(value) {
      const exact = fractionOf(value);
      if (exact === null) return null;
      if (perOne % exact.denominator === 0n) return exact.numerator * (perOne / exact.denominator);
      const units = approximate(exact) * Number(perOne);
      return Math.abs(units - Math.round(units)) < ROUNDING ? BigInt(Math.round(units)) : null;
    },
    textOf: (units) => String(fractionData(fraction(units, perOne))),
  };
}

function isRounded(value: Data): boolean {
  return typeof value === "number" && Number(value.toPrecision(DIGITS_EXACT)) !== value;
}

/** An inclusive range of integers. */
type Range = readonly [bigint, bigint];

const RANGES_MAX = 20_000;

/**
 * Returns a test for whether some subset of the amounts has a given sum. The test returns null if there are
 * too many distinct sums.
 */
export function subsetSums(amounts: readonly bigint[]): (sum: bigint) => boolean | null {
  const counts = new Map<bigint, number>();
  let [least, most, divisor] = [0n, 0n, 0n];
  for (const amount of amounts) {
    const size = amount < 0n ? -amount : amount;
    if (size === 0n) continue;
    // Start from the lowest possible sum. Leaving out a negative amount then equals adding its absolute
    // value.
    if (amount < 0n) least += amount;
    else most += amount;
    counts.set(size, (counts.get(size) ?? 0) + 1);
    divisor = greatestDivisor(size, divisor);
  }
  let ranges: readonly Range[] | null = [[0n, 0n]];
  for (const [size, count] of [...counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    // Add equal amounts in bundles of 1, 2, 4, ... and a remainder, which can combine to any count.
    for (let left = count, bundle = 1; left > 0 && ranges !== null; left -= bundle, bundle *= 2) {
      ranges = withShifted(ranges, (size / divisor) * BigInt(Math.min(bundle, left)));
    }
  }
  return (sum) => {
    if (sum === 0n) return true;
    if (sum < least || sum > most || (sum - least) % divisor !== 0n) return false;
    const place = (sum - least) / divisor;
    return ranges?.some(([from, to]) => from <= place && place <= to) ?? null;
  };
}

function withShifted(ranges: readonly Range[], shift: bigint): Range[] | null {
  const all = [...ranges, ...ranges.map(([from, to]): Range => [from + shift, to + shift])];
  const merged: Range[] = [];
  for (const range of all.sort(([a], [b]) => (a < b ? -1 : Number(a > b)))) {
    const last = merged.at(-1);
    if (last === undefined || range[0] > last[1] + 1n) merged.push(range);
    else if (range[1] > last[1]) merged[merged.length - 1] = [last[0], range[1]];
  }
  return merged.length > RANGES_MAX ? null : merged;
}
