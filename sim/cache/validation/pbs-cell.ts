import type { System } from "../../engine/contract/system.ts";
import {
  atMost,
  type Comparison,
  CONFIDENCE,
  deviations,
  type Interval,
  judged,
  quantileInterval,
  shareInterval,
} from "./comparison.ts";
import { GRID_MS, PUBLISHED_TRIALS, publishedAtOnce, publishedCells } from "./pbs-models.ts";
import { type PbsSetting, runTrials } from "./pbs-trials.ts";
import { findVisibility, staleAfter, type Visibility } from "./pbs-visibility.ts";

export interface PbsCell extends Omit<PbsSetting, "seed"> {
  readonly column: string;
}

type Source = Pick<Comparison, "table" | "by" | "remark">;

const QUANTILE = 0.999;
const SHARE = 1 - QUANTILE;
const SEED = 1;
/** The rounding error of the published latencies. */
const ROUNDING_MS = 0.005;

export async function validateCell(system: System, cell: PbsCell, trialCount: number): Promise<Comparison[]> {
  const { model, column, read, write } = cell;
  const published = publishedCells.find((each) => each.read === read && each.write === write);
  if (published === undefined) throw new RangeError(`no cell R = ${read}, W = ${write} was published`);
  const setting = { model, read, write, seed: SEED };
  const trials = Array.from({ length: trialCount }, (_, trial) => trial);
  const atOnce = await runTrials(system, setting, trials, () => 0);
  const visibility = await findVisibility(system, setting, atOnce, SHARE);
  const name = `${model.name} R=${read} W=${write}`;
  const source: Source = { table: "PBS", by: "cache", ...(model.remark !== "" && { remark: model.remark }) };

  const latency = (kind: string, latencies: readonly number[], value: number): Comparison => {
    const sorted = latencies.toSorted((a, b) => a - b);
    const interval = quantileInterval(sorted, QUANTILE, PUBLISHED_TRIALS);
    const ours = sorted[Math.ceil(QUANTILE * trialCount) - 1] ?? Number.NaN;
    const what = `${name}: ${kind} p99.9, ms`;
    return judged({ ...source, what, published: value, ours, interval }, ROUNDING_MS);
  };
  const findings = [
    latency("read", atOnce.readMs, published.readMs[column] ?? Number.NaN),
    latency("write", atOnce.writeMs, published.writeMs[column] ?? Number.NaN),
    ...visible(name, column, visibility, published.visibleMs[column] ?? Number.NaN, source),
  ];
  const share = publishedAtOnce[column];
  if (read > 1 || write > 1 || share === undefined) return findings;
  const count = Math.round(visibility.consistentAtOnce * trialCount);
  const effective = 1 / (1 / trialCount + 1 / PUBLISHED_TRIALS);
  const interval = shareInterval((count / trialCount) * effective, effective);
  const ours = visibility.consistentAtOnce;
  const what = `${name}: consistent at once`;
  return [...findings, judged({ ...source, what, published: share, ours, interval }, 0.005)];
}

/**
 * Compares the published t-visibility (the wait until a write is readable) with two simulated figures. One
 * uses the authors' estimator, which is biased low, and the other is the true quantile.
 */
function visible(
  name: string,
  column: string,
  visibility: Visibility,
  published: number,
  source: Source,
): Comparison[] {
  const gridMs = GRID_MS[column] ?? 1;
  const { trialCount } = visibility;
  // The relative error in the measured share of stale reads, which is large because few trials are stale.
  const doubt = deviations(CONFIDENCE) / Math.sqrt(SHARE * trialCount);
  const interval: Interval = {
    low: firstPassage(visibility, gridMs, (1 - CONFIDENCE) / 2, Math.max(0.1, 1 - doubt)),
    // With so few trials, even the longest wait among them may be below the quantile.
    high: doubt >= 1 ? Infinity : firstPassage(visibility, gridMs, (1 + CONFIDENCE) / 2, 1 + doubt),
  };
  const what = `${name}: t-visibility 99.9%, ms`;
  const ours = firstPassage(visibility, gridMs, 0.5, 1);
  const exact = visibility.longestMs[Math.floor(SHARE * trialCount)] ?? 0;
  const sorted = paddedRising(visibility);
  return [
    judged({ ...source, what: `${what}, first of a grid`, published, ours, interval }, gridMs),
    {
      ...source,
      what: `${what}, true quantile`,
      published,
      ours: exact,
      interval: quantileInterval(sorted, QUANTILE),
      verdict: "shown",
      remark: "the published value is the first acceptable point of a grid, not an estimate of this quantile",
    },
  ];
}

/**
 * Returns every trial's required wait in ascending order. Waits below `fromMs` were not measured, and count
 * as `fromMs`.
 */
function paddedRising({ longestMs, trialCount, fromMs }: Visibility): number[] {
  const others = Array.from({ length: trialCount - longestMs.length }, () => fromMs);
  return [...others, ...longestMs.toReversed()];
}

/**
 * Returns the wait by which the authors' search has ended with the given probability. That search tries
 * increasing waits, each with new trials, and stops at the first at which 99.9% are consistent.
 */
function firstPassage(visibility: Visibility, gridMs: number, probability: number, factor: number): number {
  const staleMost = Math.floor(SHARE * PUBLISHED_TRIALS + 1e-9);
  let stillSearching = 1;
  const longest = (visibility.longestMs[0] ?? 0) * 2 + gridMs;
  for (let position = Math.floor(visibility.fromMs / gridMs); position * gridMs <= longest; position++) {
    const stale = staleAfter(visibility, position * gridMs) * factor;
    stillSearching *= 1 - atMost(staleMost, PUBLISHED_TRIALS, stale);
    if (1 - stillSearching >= probability) return position * gridMs;
  }
  return longest;
}
