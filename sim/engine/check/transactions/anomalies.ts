/**
 * Transaction anomalies, named as by Adya and Elle. Keys and transactions are identified by their indexes in
 * the log.
 */
import { at } from "./columns.ts";
import { shownPart } from "./shown.ts";
import type { TransactionLog } from "./transaction-log.ts";

export type DirectAnomaly =
  | "G1a"
  | "G1b"
  | "dirty-update"
  | "duplicate-elements"
  | "incompatible-order"
  | "garbage-read"
  | "internal"
  | "fractured-read"
  | "future-read"
  | "lost-update";

export interface DirectFinding {
  readonly anomaly: DirectAnomaly;
  readonly key: number;
  readonly transactions: readonly number[];
  readonly summary: DirectSummary;
}

/** Formats a finding as one sentence, given the names of its transactions. */
export type DirectSummary = (...names: readonly string[]) => string;

const KEPT_MAX = 3;

export class DirectFindings {
  /** The number of findings of each anomaly. */
  readonly counts = new Map<DirectAnomaly, number>();
  readonly kept: DirectFinding[] = [];
  private readonly log: TransactionLog;

  constructor(log: TransactionLog) {
    this.log = log;
  }

  add(anomaly: DirectAnomaly, key: number, transactions: readonly number[], summary: DirectSummary): void {
    const count = (this.counts.get(anomaly) ?? 0) + 1;
    this.counts.set(anomaly, count);
    if (count <= KEPT_MAX) this.kept.push({ anomaly, key, transactions, summary });
  }

  /**
   * @param summary receives the read, as in "T1 read x = 2", and then the names of the transactions that made
   * the `writes`
   */
  addRead(anomaly: DirectAnomaly, read: number, writes: readonly number[], summary: DirectSummary): void {
    const { log } = this;
    const transactions = [read, ...writes].map((part) => at(log.owners, part));
    this.add(anomaly, at(log.keys, read), transactions, (reader, ...writers) =>
      summary(`${reader} read ${shownPart(log, read)}`, ...writers),
    );
  }
}
