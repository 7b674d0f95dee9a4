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
}

/** A report for each kind of operation that has occurred. Failed and timed-out operations are included. */
export type LatencyReports = Readonly<Partial<Record<OperationKind, LatencyReport>>>;

export interface Latencies {
  record(kind: OperationKind, durationMs: number): void;
  /** Takes O(buckets) for each kind of operation that has occurred since the last report. */
  report(): LatencyReports;
}

export function createLatencies(): Latencies {
  const histograms = new Map<OperationKind, Histogram>();
  /** The cached report of each kind, until its next sample. */
  const reported = new Map<OperationKind, LatencyReport>();
  return {
    record(kind, durationMs) {
      let histogram = histograms.get(kind);
      if (histogram === undefined) histograms.set(kind, (histogram = new Histogram()));
      histogram.record(durationMs);
      reported.delete(kind);
    },
    report() {
      const reports: Partial<Record<OperationKind, LatencyReport>> = {};
      for (const [kind, histogram] of histograms) {
        let report = reported.get(kind);
        if (report === undefined) reported.set(kind, (report = reportOf(histogram)));
        reports[kind] = report;
      }
      return reports;
    },
  };
}

function reportOf(histogram: Histogram): LatencyReport {
  return {
    count: histogram.count,
    p50Ms: histogram.quantileMs(0.5),
    p90Ms: histogram.quantileMs(0.9),
    p99Ms: histogram.quantileMs(0.99),
    p999Ms: histogram.quantileMs(0.999),
    maxMs: histogram.maxMs,
  };
}
