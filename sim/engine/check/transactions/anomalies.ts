/** What can be wrong with transactions, by the names of Adya and of Elle. Numbers are places in the log. */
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

/** An anomaly that shows without a graph. */
export interface DirectFinding {
  readonly anomaly: DirectAnomaly;
  readonly key: number;
  /** The transactions that show it. */
  readonly transactions: readonly number[];
  readonly summary: DirectSummary;
}

/** One sentence, given what the transactions of a finding are called. */
export type DirectSummary = (...names: readonly string[]) => string;

export interface DirectFindings {
  add(anomaly: DirectAnomaly, key: number, transactions: readonly number[], summary: DirectSummary): void;
  /** How often each was found. */
  readonly counts: ReadonlyMap<DirectAnomaly, number>;
  /** The first few of each kind. */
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
