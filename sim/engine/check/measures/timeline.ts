/** Goodput, latency, hit ratio and origin load over time, for one run or averaged over several. */
import type { RunRecord } from "../../contract/invariant.ts";
import { countWhile, sumOf } from "../../kernel/collections.ts";
import { originCapacity } from "../../world/origin/origin-settings.ts";
import {
  dueUsOf,
  isAnswered,
  isHit,
  isRead,
  receivedUsOf,
  workloadOperations,
} from "./workload-operations.ts";

/**
 * The counts of one run, in intervals of equal length from time 0. An operation counts in the interval in
 * which it was due.
 */
export interface TimeCounts {
  readonly intervalMs: number;
  readonly intervals: readonly IntervalCounts[];
  /** The origin's capacity in queries per second, if the run has an origin. */
  readonly originCapacity?: number;
  /**
   * If set, the counts are scaled from a sample by this factor, and the latencies are not those of the real
   * traffic.
   */
  readonly samplingFactor?: number;
}

interface IntervalCounts {
  /** How much of the interval lies in the measurement window. */
  readonly measuredMs: number;
  readonly hasFault: boolean;
  due: number;
  succeeded: number;
  reads: number;
  hits: number;
  originQueries: number;
  /** The number of successes by their latency in milliseconds, rounded to two significant digits. */
  readonly latencies: Map<number, number>;
}

/** One value per interval, or null for an interval without measurements. */
export type TimeValues = readonly (number | "failed" | null)[];

export interface Timeline {
  readonly intervalMs: number;
  /** For each interval, the fraction of runs in which a fault was active. */
  readonly faults: readonly number[];
  /** Successes per second. */
  readonly goodput: TimeValues;
  /** The median latency. Failures rank above every success. */
  readonly p50Ms: TimeValues;
  readonly p99Ms: TimeValues;
  /** Hits divided by all reads that were due, so that failing every miss does not raise the ratio to 100%. */
  readonly hitRatio: TimeValues;
  /** The origin's load and capacity in queries per second, if the scenario has an origin. */
  readonly origin?: { readonly load: TimeValues; readonly capacity: number };
}

export const INTERVALS_MAX = 40;

export function countOverTime(record: RunRecord, intervalCount = INTERVALS_MAX): TimeCounts {
  const { phases, faults, origin, measuredFromMs = 0 } = record.plan;
  const weight = record.plan.sampling?.factor ?? 1;
  const intervalMs = phases.settleMs / intervalCount;
  const operations = workloadOperations(record);
  const lastDueUs = operations.reduce((last, each) => Math.max(last, dueUsOf(each)), 0);
  const intervals = Array.from({ length: intervalCount }, (_, index): IntervalCounts => {
    const [fromMs, toMs] = [index * intervalMs, (index + 1) * intervalMs];
    return {
      measuredMs: Math.max(0, Math.min(toMs, lastDueUs / 1000) - Math.max(fromMs, measuredFromMs)),
      hasFault: faults.some(({ startMs, endMs }) => startMs < toMs && (endMs > fromMs || startMs >= fromMs)),
      due: 0,
      succeeded: 0,
      reads: 0,
      hits: 0,
      originQueries: 0,
      latencies: new Map(),
    };
  });
  const indexAt = (us: number): number => Math.floor(us / 1000 / intervalMs);
  for (const operation of operations) {
    const interval = intervals[indexAt(dueUsOf(operation))];
    if (interval === undefined) continue;
    interval.due += weight;
    if (isRead(operation)) interval.reads += weight;
    if (!isAnswered(operation)) continue;
    interval.succeeded += weight;
    if (isRead(operation) && isHit(operation)) interval.hits += weight;
    const latencyMs = Number(((receivedUsOf(operation) - dueUsOf(operation)) / 1000).toPrecision(2));
    interval.latencies.set(latencyMs, (interval.latencies.get(latencyMs) ?? 0) + weight);
  }
  const arrivalsUs = record.origin?.arrivalsUs ?? [];
  let counted = countWhile(arrivalsUs, (us) => us < measuredFromMs * 1000);
  for (const [index, interval] of intervals.entries()) {
    const untilEnd = countWhile(arrivalsUs, (us) => indexAt(us) <= index && us <= lastDueUs);
    interval.originQueries = Math.max(0, untilEnd - counted);
    counted += interval.originQueries;
  }
  return {
    intervalMs,
    intervals,
    ...(weight > 1 && { samplingFactor: weight }),
    ...(origin !== undefined && { originCapacity: originCapacity(origin) }),
  };
}

/** Pools runs of the same scenario. */
export function timelineOf(runs: readonly TimeCounts[]): Timeline {
  const { intervalMs = 0, intervals = [], originCapacity: capacity, samplingFactor } = runs[0] ?? {};
  const pooled = intervals.map((_, index) => runs.flatMap((run) => run.intervals[index] ?? []));
  const latencies = (quantile: number): TimeValues =>
    pooled.map((all) => (samplingFactor === undefined ? latencyAt(all, quantile) : null));
  const perSecond = (count: "succeeded" | "originQueries"): TimeValues =>
    pooled.map((all) => {
      const measuredMs = sumOf(all, (each) => each.measuredMs);
      // An interval that lies mostly outside the measurement window gives no reliable rate.
      if (measuredMs < (all.length * intervalMs) / 2) return null;
      return ratio(1000 * sumOf(all, (each) => each[count]), measuredMs);
    });
  return {
    intervalMs,
    faults: pooled.map((all) => all.filter(({ hasFault }) => hasFault).length / all.length),
    goodput: perSecond("succeeded"),
    p50Ms: latencies(0.5),
    p99Ms: latencies(0.99),
    hitRatio: pooled.map((all) =>
      ratio(
        sumOf(all, ({ hits }) => hits),
        sumOf(all, ({ reads }) => reads),
      ),
    ),
    ...(capacity !== undefined && { origin: { load: perSecond("originQueries"), capacity } }),
  };
}

function ratio(part: number, whole: number): number | null {
  return whole === 0 ? null : Number((part / whole).toPrecision(4));
}

function latencyAt(intervals: readonly IntervalCounts[], quantile: number): TimeValues[number] {
  let rank = Math.ceil(quantile * sumOf(intervals, ({ due }) => due));
  if (rank === 0) return null;
  for (const [ms, count] of intervals.flatMap(({ latencies }) => [...latencies]).sort(([a], [b]) => a - b)) {
    rank -= count;
    if (rank <= 0) return ms;
  }
  return "failed";
}
