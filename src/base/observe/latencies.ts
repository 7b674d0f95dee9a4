import { Histogram } from "./histogram.ts";
import type { OperationKind } from "../operation-kind.ts";

/** The latencies of one kind of operation, in milliseconds. See `Histogram` for their precision. */
export interface LatencyReport {
  readonly count: number;
  readonly p50Ms: number;
  readonly p90Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly maxMs: number;
  /** The sum of all durations. */
  readonly totalMs: number;
  /** For each of some fixed durations from 0.1 ms to 10 s, how many operations took at most that long. */
  readonly buckets: readonly { readonly upToMs: number; readonly count: number }[];
}

/** A report for each kind of operation that has occurred. Failed and timed-out operations are included. */
export type LatencyReports = Readonly<Partial<Record<OperationKind, LatencyReport>>>;

const BUCKET_BOUNDS_MS = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000];

/**
 * The durations of one kind of operation. The histogram gives quantiles, but its buckets do not end at round
 * numbers.
 */
class Durations {
  readonly histogram = new Histogram();
  /** One count for each bound, and one for all longer durations. */
  readonly counts = new Float64Array(BUCKET_BOUNDS_MS.length + 1);
  totalMs = 0;
  /** The cached report, until the next sample. */
  report: LatencyReport | null = null;

  record(durationMs: number): void {
    this.histogram.record(durationMs);
    this.totalMs += durationMs;
    this.report = null;
    let bucket = 0;
    while (bucket < BUCKET_BOUNDS_MS.length && durationMs > (BUCKET_BOUNDS_MS[bucket] as number)) bucket++;
    this.counts[bucket] = (this.counts[bucket] as number) + 1;
  }
}

export class Latencies {
  private readonly byKind = new Map<OperationKind, Durations>();

  record(kind: OperationKind, durationMs: number): void {
    let durations = this.byKind.get(kind);
    if (durations === undefined) this.byKind.set(kind, (durations = new Durations()));
    durations.record(durationMs);
  }

  /** Takes O(buckets) for each kind of operation that has occurred since the last report. */
  report(): LatencyReports {
    const reports: Partial<Record<OperationKind, LatencyReport>> = {};
    for (const [kind, durations] of this.byKind) reports[kind] = durations.report ??= reportOf(durations);
    return reports;
  }
}

function reportOf({ histogram, counts, totalMs }: Durations): LatencyReport {
  let count = 0;
  return {
    count: histogram.count,
    p50Ms: histogram.quantileMs(0.5),
    p90Ms: histogram.quantileMs(0.9),
    p99Ms: histogram.quantileMs(0.99),
    p999Ms: histogram.quantileMs(0.999),
    maxMs: histogram.maxMs,
    totalMs,
    buckets: BUCKET_BOUNDS_MS.map((upToMs, bucket) => ({
      upToMs,
      count: (count += counts[bucket] as number),
    })),
  };
}
