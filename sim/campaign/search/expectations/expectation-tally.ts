import { type Expectation, expectationOf, measureRun } from "../../../engine/check/measures/expectations.ts";
import type { Outcome } from "../../../engine/run/outcome.ts";
import { type Bars, barsOf, mergeBars } from "../histogram.ts";

/**
 * The results of many runs for one expected bound. Counts decide whether the bound is met, because they merge
 * exactly: a quantile is below a limit if enough values are. The histogram only supplies the value to print.
 */
export interface ExpectationTally {
  /** The bound's text, as written in the scenario. */
  readonly bound: string;
  /** How many runs have a value for the measure, and how many of these exceed the bound on their own. */
  readonly measuredCount: number;
  readonly beyondCount: number;
  /** The numerator and denominator, if the measure is a ratio or a mean. */
  readonly part: number;
  readonly whole: number;
  /**
   * For a quantile: the number of samples, how many are below the limit, and how many are at most the limit.
   */
  readonly valueCount: number;
  readonly lessCount: number;
  readonly atMostCount: number;
  /** The histogram of the values, without failures. Times are in microseconds. */
  readonly bars: Bars;
  /**
   * The run that misses the bound by the most, or comes closest to missing it. Ties go to the lowest seed.
   */
  readonly worst: WorstRun | null;
}

export interface WorstRun {
  readonly seed: number;
  /**
   * The value in the measure's unit. `never` if the measured state did not end, or if the quantile falls on a
   * failed operation.
   */
  readonly value: number | "never";
}

/** The number of histogram buckets per doubling, which makes quantiles accurate to 2%. */
export const BARS_PER_OCTAVE = 64;

export function tallyExpectations(
  seed: number,
  outcome: Outcome,
  expectations: readonly Expectation[],
): ExpectationTally[] {
  return expectations.map((expectation) => tallyExpectation(seed, outcome, expectation));
}

function tallyExpectation(seed: number, outcome: Outcome, { bound, measure }: Expectation): ExpectationTally {
  const figure = measure.figure(outcome);
  const { value, isBeyond } = measureRun({ bound, measure }, outcome, figure);
  const values = figure.kind === "samples" ? figure.values : [];
  return {
    bound: bound.text,
    measuredCount: value === null ? 0 : 1,
    beyondCount: isBeyond ? 1 : 0,
    part: figure.kind === "ratio" ? figure.part : 0,
    whole: figure.kind === "ratio" ? figure.whole : 0,
    valueCount: values.length,
    lessCount: values.filter((each) => each < bound.limit).length,
    atMostCount: values.filter((each) => each <= bound.limit).length,
    bars: barsOf(
      values.filter(Number.isFinite).map((each) => Math.round(each * (measure.unit === "ms" ? 1000 : 1))),
      BARS_PER_OCTAVE,
    ),
    worst: value === null ? null : { seed, value },
  };
}

/** Merges two lists of tallies. Both must have the same bounds in the same order, unless one is empty. */
export function mergeExpectations(
  a: readonly ExpectationTally[],
  b: readonly ExpectationTally[],
): readonly ExpectationTally[] {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  return a.map((one, index) => {
    const other = b[index];
    return other === undefined ? one : mergeSame(one, other, expectationOf(one.bound));
  });
}

function mergeSame(a: ExpectationTally, b: ExpectationTally, expectation: Expectation): ExpectationTally {
  return {
    bound: a.bound,
    measuredCount: a.measuredCount + b.measuredCount,
    beyondCount: a.beyondCount + b.beyondCount,
    part: a.part + b.part,
    whole: a.whole + b.whole,
    valueCount: a.valueCount + b.valueCount,
    lessCount: a.lessCount + b.lessCount,
    atMostCount: a.atMostCount + b.atMostCount,
    bars: mergeBars(a.bars, b.bars),
    worst: worseOf(a.worst, b.worst, expectation),
  };
}

function worseOf(a: WorstRun | null, b: WorstRun | null, expectation: Expectation): WorstRun | null {
  if (a === null || b === null) return a ?? b;
  const [badnessA, badnessB] = [badness(a, expectation), badness(b, expectation)];
  if (badnessA !== badnessB) return badnessA > badnessB ? a : b;
  return a.seed < b.seed ? a : b;
}

function badness({ value }: WorstRun, { bound: { operator, limit } }: Expectation): number {
  if (value === "never") return Infinity;
  if (operator === "=") return Math.abs(value - limit);
  return operator === "<" || operator === "<=" ? value : -value;
}
