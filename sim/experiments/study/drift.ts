/**
 * Detects measures that have not reached a steady state before the first fault. Their figures depend on the
 * length of the run.
 */
import { measureByName } from "../../engine/check/measures/index.ts";
import type { Followed } from "../../engine/check/measures/measure.ts";
import type { TimeCounts } from "../../engine/check/measures/timeline.ts";
import type { Rate } from "../../engine/contract/traffic.ts";
import { sumOf } from "../../engine/kernel/collections.ts";

type Interval = TimeCounts["intervals"][number];

export interface Drift {
  readonly quantity: string;
  readonly direction: "rises" | "falls";
}

/**
 * A quantity that is checked for drift. Its value is the sum of `part` over some intervals, divided by the
 * sum of `whole`.
 */
interface Quantity {
  readonly name: string;
  /** Omitted for the latency, which all quantiles follow. */
  readonly id?: Followed;
  /** Whether `part` returns a number of events, such as misses or queries, rather than a measured amount. */
  readonly isCount: boolean;
  readonly part: (interval: Interval) => number;
  readonly whole: (interval: Interval) => number;
}

const QUANTITIES: readonly Quantity[] = [
  {
    name: "the miss ratio",
    id: "misses",
    isCount: true,
    part: ({ reads, hits }) => reads - hits,
    whole: ({ reads }) => reads,
  },
  {
    name: "the origin's load",
    id: "origin-load",
    isCount: true,
    part: ({ originQueries }) => originQueries,
    whole: ({ due }) => due,
  },
  {
    name: "the failure rate",
    id: "failures",
    isCount: true,
    part: ({ due, succeeded }) => due - succeeded,
    whole: ({ due }) => due,
  },
  {
    name: "the latency",
    isCount: false,
    part: ({ latencies }) => sumOf([...latencies], ([ms, count]) => ms * count),
    whole: ({ succeeded }) => succeeded,
  },
];

/** The thresholds for drift: a change must be both large enough to matter, and too large to be chance. */
const CHANGE_MIN = { share: 0.1, standardErrors: 4 };
/** The minimum number of intervals in each half, over all runs, that is needed to estimate the noise. */
const INTERVALS_MIN = 6;

/** Compares the two halves of the measured time before each run's first fault or change of rate. */
export function findDrifts(runs: readonly TimeCounts[], measures: readonly string[], rate?: Rate): Drift[] {
  const changeMs = rate?.changes?.[0]?.atMs ?? Infinity;
  const calm = runs.map(({ intervals, intervalMs }) => {
    const end = intervals.findIndex(({ hasFault }, index) => hasFault || (index + 1) * intervalMs > changeMs);
    // Drop the last interval before a fault, whose requests may still be in progress when the fault begins.
    return intervals.slice(0, end < 0 ? undefined : Math.max(0, end - 1)).filter(({ due }) => due > 0);
  });
  const early = calm.flatMap((own) => own.slice(0, Math.floor(own.length / 2)));
  const late = calm.flatMap((own) => own.slice(Math.ceil(own.length / 2)));
  if (early.length < INTERVALS_MIN) return [];
  return QUANTITIES.flatMap((quantity): Drift[] => {
    if (
      !measures
        .map(measureByName)
        .some((each) => (quantity.id ? each?.follows?.includes(quantity.id) : each?.quantile))
    )
      return [];
    const [before, after] = [ratioOf(quantity, early), ratioOf(quantity, late)];
    const larger = Math.max(before.value, after.value);
    // A cold start makes the early counts vary widely, so estimate their variance from the late half, with
    // the Poisson variance as a floor.
    const variance = quantity.isCount
      ? Math.max(
          2 * after.variance,
          (runs[0]?.samplingFactor ?? 1) * (larger / before.whole + larger / after.whole),
        )
      : before.variance + after.variance;
    const limit = Math.max(CHANGE_MIN.share * larger, CHANGE_MIN.standardErrors * Math.sqrt(variance));
    const change = after.value - before.value;
    return Math.abs(change) > limit
      ? [{ quantity: quantity.name, direction: change > 0 ? "rises" : "falls" }]
      : [];
  });
}

function ratioOf(
  quantity: Quantity,
  intervals: readonly Interval[],
): { value: number; variance: number; whole: number } {
  const whole = sumOf(intervals, quantity.whole);
  const value = sumOf(intervals, quantity.part) / whole;
  const errors = intervals.map((each) => (quantity.part(each) - value * quantity.whole(each)) / whole);
  return { value, variance: sumOf(errors, (error) => error * error), whole };
}
