import {
  estimate,
  type Figure,
  type Measure,
  pooledMean,
  pooledSamples,
  rankOf,
  sampleCount,
} from "../../engine/check/measures/measure.ts";
import type { OperationCounts } from "../../engine/check/measures/operation-counts.ts";
import { memoized, sumOf } from "../../engine/kernel/collections.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import type { ShortRun } from "./short-run.ts";
import { studentT } from "./student.ts";

/** A value with its 95% confidence interval. The value is null if no run has one. */
export interface Estimate {
  readonly value: number | null;
  readonly low: number;
  readonly high: number;
  /**
   * Set for a quantile with so few samples that the true value may be above all of them, and so above `high`.
   */
  readonly isOpen?: true;
  /**
   * For a latency, where failed operations count as infinitely slow: the first of `low`, `value` and `high`
   * that is infinite. JSON has no infinity, so that field and the later ones hold no number: see
   * `withFailures`.
   */
  readonly failedFrom?: "low" | "value" | "high";
  /**
   * The number of runs in which the measured interval, such as a recovery, never ended. If set, there is no
   * value.
   */
  readonly endlessCount?: number;
  /** The operations of all runs that the value rests on. Missing for a measure that uses none. */
  readonly operations?: OperationCounts;
  /** The results of single runs, for a measure that has one value per run. */
  readonly perRun?: PerRun;
  /**
   * The CPU cost model. Set for a throughput or a CPU cost, and for the latency of clients that never pause.
   */
  readonly model?: CpuModel;
  /**
   * Set on a difference between two estimates if it is too small for the CPU model to say which policy is
   * ahead.
   */
  readonly isWithinError?: true;
  /** Why nothing guarantees that the measure stays at its best value, worded to follow "because". */
  readonly unguaranteed?: string;
  /** For a yearly availability: the most that overlapping node failures allow, however well the runs go. */
  readonly ceiling?: number;
  /** Set if no run had an opportunity to miss a bound on the measure. */
  readonly isUnexercised?: true;
  /** Set if the value follows from what the policy declares, and no run has checked it. */
  readonly isDeclared?: true;
  /** Set if the measure needs further runs, which the study has not made yet. */
  readonly isPending?: true;
  /** Set if longer runs may give a worse figure. */
  readonly shortRun?: ShortRun;
}

export interface PerRun {
  /**
   * The number of runs that produced a value, or in which the measured interval (such as a recovery) never
   * ended.
   */
  readonly runCount: number;
  /** The run with the worst value. The value is null if the measured interval never ended in that run. */
  readonly worst: { readonly seed: number; readonly value: number | null };
  /** The number of runs that fail each bound on the measure, keyed by the bound's text. */
  readonly failedCounts: Readonly<Record<string, number>>;
}

export interface CpuModel {
  readonly cpu: "calibrated" | "assumed" | "none";
  /** The relative error of the throughput ratio between two policies. */
  readonly error: number;
  /**
   * For a calibration: the relative error of the absolute value. `source` names the calibration's file and
   * computer.
   */
  readonly valueError?: number;
  readonly source?: string;
  /** The share of the value that is CPU time, and so has `valueError`. Default: all of it. */
  readonly share?: number;
}

export const NO_ESTIMATE: Estimate = { value: null, low: Number.NaN, high: Number.NaN };

/** The estimate with `Infinity` for failures, which rank above every latency. */
export function withFailures(given: Estimate): Estimate {
  const { failedFrom, low, value } = given;
  if (failedFrom === undefined) return given;
  return {
    ...given,
    low: failedFrom === "low" ? Infinity : low,
    value: failedFrom === "high" ? value : Infinity,
    high: Infinity,
  };
}

function withoutInfinity(value: number, { low, high }: Interval): Estimate {
  if (low === Infinity) return { ...NO_ESTIMATE, failedFrom: "low" };
  if (value === Infinity) return { ...NO_ESTIMATE, low, failedFrom: "value" };
  return high === Infinity ? { ...NO_ESTIMATE, value, low, failedFrom: "high" } : { value, low, high };
}

type Interval = Pick<Estimate, "low" | "high">;

/**
 * The number of seeds below which a result is provisional, because fewer runs often miss the rare bad run
 * that decides it.
 */
export const SEEDS_ENOUGH = 20;
export const SEEDS_MAX = 100_000;

const RESAMPLES = 400;
/** The probability beyond each end of a 95% interval. */
export const TAIL = 0.025;

/**
 * Estimates a measure over runs, and its difference to other runs with the same seeds. Runs are independent
 * of each other, and operations are not. So the bootstrap resamples runs (B. Efron, "Bootstrap methods",
 * 1979; percentile intervals). It resamples both policies alike, so that whatever they have in common cancels
 * out of the difference.
 *
 * The plain bootstrap is too confident with few runs and with rare events: see `widened` and `ofRareShare`.
 *
 * @param tail the probability beyond each end of an interval, which is lower if a study looks several times
 */
export function createSampler(runCount: number, tail = TAIL): Sampler {
  const draw = createDraw("study/resamples");
  const resamples = Array.from({ length: RESAMPLES }, (_, index) => {
    const weights = new Uint16Array(runCount);
    const at = draw.at(index);
    for (let pick = 0; pick < runCount; pick++) {
      const run = at.int(`${pick}`, 0, runCount - 1);
      weights[run] = (weights[run] ?? 0) + 1;
    }
    return weights;
  });

  /**
   * Memoizes resampled values, because those of the baseline are needed for the comparison with every other
   * policy.
   */
  const known = new WeakMap<readonly Figure[], Map<Measure, readonly (number | null)[]>>();

  function resampled(measure: Measure, figures: readonly Figure[]): readonly (number | null)[] {
    const ofFigures = memoized(known, figures, () => new Map());
    return memoized(ofFigures, measure, () => resamples.map(weigh(measure, figures)));
  }

  const stretches = new Map<number, number>();
  const stretchOf = (count: number): number =>
    memoized(stretches, count, () =>
      count < 2 ? 1 : (studentT(count - 1, tail) / Z_95) * Math.sqrt(count / (count - 1)),
    );

  function meanDifference(measure: Measure, pairs: readonly Pair[]): Estimate {
    const meanOf = (of: (figures: readonly Figure[]) => number | null | undefined): number =>
      sumOf(pairs, ([ours, theirs]) => (of(ours) ?? Number.NaN) - (of(theirs) ?? Number.NaN)) / pairs.length;
    const value = meanOf((figures) => estimate(measure, figures));
    if (!Number.isFinite(value) || pairs.flat(2).some(isEndless)) return NO_ESTIMATE;
    if (runCount === 1) return { ...NO_ESTIMATE, value };
    const differences = resamples.map((_, index) => meanOf((figures) => resampled(measure, figures)[index]));
    const { low, high } = widened(value, differences, stretchOf(runCount));
    // Failed operations count as infinitely slow, so a confidence limit may not be finite. Report it as NaN
    // (unknown).
    return {
      value,
      low: Number.isFinite(low) ? low : Number.NaN,
      high: Number.isFinite(high) ? high : Number.NaN,
    };
  }

  return {
    estimate(measure, figures) {
      const value = estimate(measure, figures);
      const endlessCount = figures.filter(isEndless).length;
      // Give no value, because the mean of the remaining runs would be too optimistic.
      if (endlessCount > 0) return { ...NO_ESTIMATE, endlessCount };
      if (value === null) return NO_ESTIMATE;
      const evidenceCount = figures.filter(hasEvidence).length;
      const spread = widened(value, resampled(measure, figures), stretchOf(evidenceCount), true);
      const rare = ofRareShare(measure, figures);
      const possible = possibleRange(measure, figures);
      const interval = {
        low: Math.max(possible.low, Math.min(spread.low, rare?.low ?? Infinity)),
        high: Math.min(possible.high, Math.max(spread.high, rare?.high ?? 0)),
      };
      // A single run with a value gives no estimate of the variation between runs, so leave the interval
      // open.
      const isSingle = evidenceCount === 1 && rare === null;
      return {
        ...withoutInfinity(value, isSingle ? { ...interval, low: 0 } : interval),
        ...((isSingle || hasTooFew(measure, figures)) && { isOpen: true as const }),
      };
    },
    difference: (measure, figures, others) => meanDifference(measure, [[figures, others]]),
    meanDifference,
  };
}

/** The figures of two policies from the same seeds, in the same order. */
type Pair = readonly [readonly Figure[], readonly Figure[]];

export interface Sampler {
  estimate(measure: Measure, figures: readonly Figure[]): Estimate;
  /** The difference to other figures, which must come from the same seeds in the same order. */
  difference(measure: Measure, figures: readonly Figure[], others: readonly Figure[]): Estimate;
  /**
   * The mean of the differences in several conditions. They share their seeds, so they are resampled
   * together.
   */
  meanDifference(measure: Measure, pairs: readonly Pair[]): Estimate;
}

/** Whether all samples may be below the quantile, with a probability of more than 2.5%. */
function hasTooFew({ quantile = 0.5 }: Measure, figures: readonly Figure[]): boolean {
  const count = sumOf(figures, (each) => sampleCount(each));
  return count > 0 && count * Math.log(quantile) > Math.log(TAIL);
}

/**
 * Returns a function that computes the measure for a bootstrap resample, given how often each run was picked.
 */
function weigh(measure: Measure, figures: readonly Figure[]): (weights: Uint16Array) => number | null {
  if (figures.some(({ kind }) => kind === "samples")) return weighQuantile(measure.quantile ?? 0.5, figures);
  return (weights) => pooledMean(measure, figures, weights);
}

/**
 * Like `weigh`, for a quantile. It sorts all samples once, so that each resample only has to count up to the
 * quantile.
 */
function weighQuantile(
  quantile: number,
  figures: readonly Figure[],
): (weights: Uint16Array) => number | null {
  const all = pooledSamples(figures);
  const sizes = figures.map(sampleCount);
  const counts = Uint32Array.from(all, ({ count }) => count);
  const runs = Uint32Array.from(all, ({ run }) => run);
  return (weights) => {
    let total = 0;
    for (const [run, weight] of weights.entries()) total += weight * (sizes[run] ?? 0);
    if (total === 0) return null;
    const rank = rankOf(quantile, total);
    let seen = 0;
    for (let index = 0; index < runs.length; index++) {
      seen += (weights[runs[index] as number] as number) * (counts[index] as number);
      if (seen >= rank) return all[index]?.value ?? null;
    }
    return all.at(-1)?.value ?? null;
  };
}

export function isEndless(figure: Figure): boolean {
  return figure.kind === "value" && figure.isEndless === true;
}

function hasEvidence(figure: Figure): boolean {
  if (figure.kind === "samples") return figure.values.length > 0;
  return figure.kind === "ratio" ? figure.whole > 0 : figure.value !== null;
}

/**
 * The range to which an interval is clamped: the range of the samples for a quantile, or else the natural
 * range of the unit.
 */
function possibleRange({ unit }: Measure, figures: readonly Figure[]): Interval {
  const runs = figures.flatMap((figure) => (figure.kind === "samples" ? [figure.values] : []));
  if (runs.length === 0)
    return { low: 0, high: unit === "share" ? 1 : unit === "per thousand" ? 1000 : Infinity };
  return {
    low: runs.reduce((least, values) => Math.min(least, values[0] ?? Infinity), Infinity),
    high: runs.reduce((most, values) => Math.max(most, values.at(-1) ?? 0), 0),
  };
}

/**
 * The percentile interval, stretched to the width of Student's interval. The bootstrap takes the variance of
 * the runs as known and divides it by n instead of n - 1, so with 5 runs it would cover only about 85%.
 *
 * @param isPositive stretches the lower end on a log scale, for a quantity that cannot fall below zero
 */
function widened(
  value: number,
  resampled: readonly (number | null)[],
  factor: number,
  isPositive = false,
): Interval {
  const sorted = resampled
    .filter((each): each is number => each !== null && !Number.isNaN(each))
    .sort((a, b) => a - b);
  const at = (share: number): number => {
    const end = sorted[Math.floor(share * sorted.length)] ?? value;
    if (value === Infinity) return end;
    return isPositive && end < value
      ? value * Math.exp(Math.log(end / value) * factor)
      : value + (end - value) * factor;
  };
  return { low: at(TAIL), high: at(1 - TAIL) };
}

const Z_95 = 1.96;
const Z_POWER_80 = 0.842;

/**
 * An interval that is still too wide: after `seeds` seeds its half-width is `margin`, and that must fall
 * below `gap`.
 */
interface Shortfall {
  readonly gap: number;
  readonly margin: number;
  readonly seeds: number;
}

/**
 * The number of seeds that detects a true difference of `gap` with 80% power. Null if that exceeds the seed
 * limit of a study.
 */
export function seedsToSeparate({ gap, margin, seeds }: Shortfall): number | null {
  const ratio = ((Z_95 + Z_POWER_80) * margin) / studentT(seeds - 1, TAIL) / gap;
  // Add two seeds to correct for the normal approximation.
  return gap > 0 ? roundedSeeds(Math.max(seeds + 1, seeds * ratio * ratio + 2)) : null;
}

/**
 * Like `seedsToSeparate`, for an event that no run showed. Its upper limit falls as 1/n, not as 1/sqrt(n).
 */
export function seedsToShrinkUnseen({ gap, margin, seeds }: Shortfall): number | null {
  return gap > 0 ? roundedSeeds((-Math.log(TAIL) * margin) / unseenOf(seeds) / gap) : null;
}

/** Rounds a seed count up to two significant digits. Returns null if it exceeds the seed limit. */
function roundedSeeds(seeds: number): number | null {
  if (Number.isNaN(seeds) || seeds > SEEDS_MAX) return null;
  const increment = seeds < 100 ? 1 : seeds < 1000 ? 10 : seeds < 10_000 ? 100 : 1000;
  return Math.ceil(seeds / increment) * increment;
}

/** If fewer runs than this show an event, the bootstrap underestimates how often it may occur. */
const EVENT_RUNS_MIN = 5;

/**
 * The interval for a rate that is 0 or 1 in all or nearly all runs, or null for other rates. The
 * Clopper-Pearson bound gives the largest fraction of runs that could differ without being seen, and each of
 * those is assumed to be as bad as the worst observed run. If no run differs, operations are treated as
 * independent.
 */
function ofRareShare({ unit }: Measure, figures: readonly Figure[]): Interval | null {
  if (unit !== "share" && unit !== "per thousand") return null;
  const runs = figures.flatMap((figure) => (figure.kind === "ratio" && figure.whole > 0 ? [figure] : []));
  const total = sumOf(runs, ({ whole }) => whole);
  const share = sumOf(runs, ({ part }) => part) / total;
  const isLow = share < 0.5;
  const eventCount = runs.filter(({ part, whole }) => part !== (isLow ? 0 : whole)).length;
  if (eventCount >= Math.min(EVENT_RUNS_MIN, runs.length / 2)) return null;
  const scale = unit === "per thousand" ? 1000 : 1;
  const worst = runs.reduce(
    (most, { part, whole }) => Math.max(most, isLow ? part / whole : 1 - part / whole),
    0,
  );
  const unseen = worst === 0 ? unseenOf(total) : unseenOf(runs.length) * worst;
  return { low: (isLow ? share : share - unseen) * scale, high: (isLow ? share + unseen : share) * scale };
}

/** The 97.5% upper confidence limit for the probability of an event that never occurred in `count` trials. */
export function unseenOf(count: number): number {
  return 1 - Math.exp(Math.log(TAIL) / count);
}

/** Whether a difference exceeds the error of the CPU model, and its interval excludes zero. */
export function isSignificant({ low, high, isWithinError }: Estimate): boolean {
  return isWithinError !== true && (low > 0 || high < 0);
}
