import type { CheckBytesOptions, CheckedHistory } from "./check-bytes.ts";
import type { HistoryReport, HistoryVerdict } from "./check-history.ts";
import type { Expectation } from "./expectation.ts";
import type { TransactionReport } from "./transactions/transaction-report.ts";

export interface CheckRecordingOptions extends CheckBytesOptions {
  /** The guarantee to check. Defaults to strict serializability, or to the workload's own guarantee. */
  readonly expect?: Expectation | undefined;
  /** Whether the transfers of a bank may overdraw an account. */
  readonly allowsOverdraft?: boolean | undefined;
}

/** `valid` means that the history meets an expected guarantee other than linearizability. */
export type RecordedVerdict = HistoryVerdict | "valid";

export interface RecordedReport extends Omit<HistoryReport, "verdict"> {
  readonly verdict: RecordedVerdict;
}

/** The result of checking a history of single objects, of transactions, or of a workload. */
export interface CheckedRecording extends Omit<CheckedHistory, "report"> {
  readonly report: RecordedReport;
  /** The anomaly report, for a history of transactions or of a workload. */
  readonly transactions?: TransactionReport;
}
