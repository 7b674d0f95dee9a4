import { type Bound, meets } from "../../../engine/check/measures/bounds.ts";
import { type Expectation, expectationOf } from "../../../engine/check/measures/expectations.ts";
import { barAtRank, lowerEndOf, upperEndOf } from "../histogram.ts";
import { BARS_PER_OCTAVE, type ExpectationTally } from "./expectation-tally.ts";
import { rankOf } from "../../../engine/check/measures/measure.ts";

/** Whether runs meet an expectation, and the measured value. */
export interface JudgedExpectation {
  readonly expectation: Expectation;
  /**
   * The result. `unmeasured` means that no run has a value for the measure, which does not count as meeting
   * the bound.
   */
  readonly verdict: "met" | "crossed" | "unmeasured";
  /**
   * The value over all runs, in the measure's unit, or null for a per-run measure. A quantile is accurate to
   * 2%, and is `Infinity` if it falls among failed operations.
   */
  readonly value: number | null;
}

/**
 * A measure with one value for each run, such as the recovery time, must meet the bound in every run. Shares,
 * means and quantiles are computed over all runs together, and each operation counts once.
 */
export function judgeExpectation(tally: ExpectationTally): JudgedExpectation {
  const expectation = expectationOf(tally.bound);
  const { bound, measure } = expectation;
  if (measure.isOfRun === true) {
    const verdict = tally.beyondCount > 0 ? "crossed" : tally.measuredCount > 0 ? "met" : "unmeasured";
    return { expectation, verdict, value: null };
  }
  if (tally.measuredCount === 0) return { expectation, verdict: "unmeasured", value: null };
  if (tally.valueCount > 0) {
    const rank = rankOf(measure.quantile ?? 0.5, tally.valueCount);
    const bar = barAtRank(tally.bars, rank);
    if (bar === null) return { expectation, verdict: "crossed", value: Infinity };
    const isMet = meetsByRank(bound, tally, rank);
    return { expectation, verdict: isMet ? "met" : "crossed", value: quantileOf(expectation, bar, isMet) };
  }
  // A quantile that was measured but has no samples is 0. For example, the age of stale hits is 0 if all hits
  // were fresh.
  const value =
    (tally.whole === 0 ? 0 : tally.part / tally.whole) * (measure.unit === "per thousand" ? 1000 : 1);
  return { expectation, verdict: meets(bound, value) ? "met" : "crossed", value };
}

/**
 * Decides a quantile bound from counts alone: the value at `rank` is below the limit exactly if at least
 * `rank` values are.
 */
function meetsByRank(
  { operator }: Bound,
  { lessCount, atMostCount }: ExpectationTally,
  rank: number,
): boolean {
  const isLess = lessCount >= rank;
  const isAtMost = atMostCount >= rank;
  switch (operator) {
    case "<":
      return isLess;
    case "<=":
      return isAtMost;
    case "=":
      return isAtMost && !isLess;
    case ">=":
      return !isLess;
    case ">":
      return !isAtMost;
  }
}

/**
 * Estimates the quantile from the histogram, choosing the end of its bucket that is consistent with the
 * verdict.
 */
function quantileOf({ bound, measure }: Expectation, bar: number, isMet: boolean): number {
  const isUpper = (bound.operator === "<" || bound.operator === "<=") !== isMet;
  const end = (isUpper ? upperEndOf : lowerEndOf)(bar, BARS_PER_OCTAVE);
  return measure.unit === "ms" ? end / 1000 : end;
}
