import type { System } from "../../engine/contract/system.ts";
import { type PbsSetting, type PbsTrials, runTrials } from "./pbs-trials.ts";

/** The waits that the slowest trials need between a write and a read that finds it. */
export interface Visibility {
  readonly trialCount: number;
  /** The required wait of every trial that needs more than `fromMs`, in descending order. */
  readonly longestMs: readonly number[];
  readonly fromMs: number;
  /** The share of trials that found the value without waiting. */
  readonly consistentAtOnce: number;
}

/**
 * The exact wait is measured for more of the slowest trials than the quantile needs, by this factor, so that
 * the quantile's confidence interval can be computed.
 */
const TAIL_FACTOR = 3;
const STEP_FACTOR = 4;
const FIRST_STEP_MS = 0.25;
const RESOLUTION_MS = 0.005;
const HALVINGS_MAX = 40;

/**
 * Finds how long the slowest trials must wait, by running them again with other waits.
 *
 * @param atOnce the results of the same trials, numbered from 0, without any wait
 * @param share the share of trials that may be stale
 */
export async function findVisibility(
  system: System,
  setting: PbsSetting,
  atOnce: PbsTrials,
  share: number,
): Promise<Visibility> {
  const trialCount = atOnce.consistent.length;
  const staleAmong = async (
    trials: readonly number[],
    waitMs: (trial: number) => number,
  ): Promise<number[]> => {
    const { consistent } = await runTrials(system, setting, trials, waitMs);
    return trials.filter((_, index) => consistent[index] === false);
  };

  const enough = Math.ceil(TAIL_FACTOR * share * trialCount);
  let stale = atOnce.consistent.flatMap((isConsistent, trial) => (isConsistent ? [] : [trial]));
  const consistentAtOnce = 1 - stale.length / trialCount;
  let fromMs = 0;
  for (let waitMs = FIRST_STEP_MS; stale.length > enough; waitMs *= STEP_FACTOR) {
    const left = await staleAmong(stale, () => waitMs);
    if (left.length < enough) break;
    [stale, fromMs] = [left, waitMs];
  }
  const longestMs = await edges(stale, fromMs, staleAmong);
  return { trialCount, longestMs: longestMs.sort((a, b) => b - a), fromMs, consistentAtOnce };
}

/**
 * Finds the wait at which each trial changes from stale to consistent. All the binary searches share the same
 * runs.
 */
async function edges(
  trials: readonly number[],
  fromMs: number,
  staleAmong: (trials: readonly number[], waitMs: (trial: number) => number) => Promise<number[]>,
): Promise<number[]> {
  const least = new Map(trials.map((trial) => [trial, fromMs]));
  const most = new Map<number, number>();
  let open: readonly number[] = trials;
  for (let waitMs = Math.max(FIRST_STEP_MS, fromMs * STEP_FACTOR); open.length > 0; waitMs *= STEP_FACTOR) {
    const stale = new Set(await staleAmong(open, () => waitMs));
    for (const trial of open) (stale.has(trial) ? least : most).set(trial, waitMs);
    open = open.filter((trial) => stale.has(trial));
  }
  const middle = (trial: number): number => ((least.get(trial) ?? 0) + (most.get(trial) ?? 0)) / 2;
  open = trials;
  for (let halving = 0; halving < HALVINGS_MAX && open.length > 0; halving++) {
    const stale = new Set(await staleAmong(open, middle));
    for (const trial of open) (stale.has(trial) ? least : most).set(trial, middle(trial));
    open = open.filter((trial) => {
      const width = (most.get(trial) ?? 0) - (least.get(trial) ?? 0);
      return width > Math.max(RESOLUTION_MS, 0.002 * middle(trial));
    });
  }
  return trials.map(middle);
}

/** Returns the share of trials that are still stale after `waitMs`, which must be at least `fromMs`. */
export function staleAfter({ longestMs, trialCount }: Visibility, waitMs: number): number {
  const count = longestMs.findIndex((edge) => edge <= waitMs);
  return (count < 0 ? longestMs.length : count) / trialCount;
}
