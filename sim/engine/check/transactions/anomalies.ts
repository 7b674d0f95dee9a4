/** Transaction anomalies, named as by Adya and Elle. Keys and transactions are identified by their indexes in the log. */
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

export interface DirectFindings {
  add(anomaly: DirectAnomaly, key: number, transactions: readonly number[], summary: DirectSummary): void;
  /** The number of findings of each anomaly. */
  readonly counts: ReadonlyMap<DirectAnomaly, number>;
  readonly kept: readonly DirectFinding[];
}

const KEPT_MAX = 3;

export function createDirectFindings(): DirectFindings {
  const counts = new Map<DirectAnomaly, number>();
  const kept: DirectFinding[] = [];
  return {
    add(anomaly, key, transactions, summary) {
      const count = (counts.get(anomaly) ?? 0) + 1;
      counts.set(anomaly, count);
      if (count <= KEPT_MAX) kept.push({ anomaly, key, transactions, summary });
    },
    counts,
    kept,
  };
}
