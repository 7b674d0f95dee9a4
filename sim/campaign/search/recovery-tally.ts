import { mergeByKey } from "../../engine/kernel/collections.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { barAtRank, type Bars, barsOf, mergeBars, upperEndOf } from "./histogram.ts";

/**
 * A histogram of recovery times over many runs, for one kind of fault. Its size is bounded, and merging is
 * exact. With eight buckets per doubling, a percentile is accurate to about 9%.
 */
export interface RecoveryTally {
  /** The kind of fault. A run with several kinds counts for each. */
  readonly kind: string;
  readonly count: number;
  /** The number of runs that had not recovered when they ended. */
  readonly neverCount: number;
  readonly maxUs: number;
  readonly bars: Bars;
}

export function tallyRecovery({ plan, statistics }: Outcome): RecoveryTally[] {
  const kinds = [...new Set(plan.faults.map(({ kind }) => kind))].sort();
  const { recoveryUs } = statistics;
  return kinds.map((kind) => ({
    kind,
    count: 1,
    neverCount: recoveryUs === null ? 1 : 0,
    maxUs: recoveryUs ?? 0,
    bars: recoveryUs === null ? [] : barsOf([recoveryUs], BARS_PER_OCTAVE),
  }));
}

export function mergeRecoveries(
  a: readonly RecoveryTally[],
  b: readonly RecoveryTally[],
): readonly RecoveryTally[] {
  return mergeByKey(a, b, ({ kind }) => kind, mergeSame);
}

function mergeSame(a: RecoveryTally, b: RecoveryTally): RecoveryTally {
  return {
    kind: a.kind,
    count: a.count + b.count,
    neverCount: a.neverCount + b.neverCount,
    maxUs: Math.max(a.maxUs, b.maxUs),
    bars: mergeBars(a.bars, b.bars),
  };
}

/** A quantile of the recovery time, in microseconds. Null if it falls among the runs that never recovered. */
export function recoveryQuantileUs({ bars, count, maxUs }: RecoveryTally, share: number): number | null {
  const bar = barAtRank(bars, Math.ceil(share * count));
  return bar === null ? null : Math.min(upperEndOf(bar, BARS_PER_OCTAVE), maxUs);
}

const BARS_PER_OCTAVE = 8;
