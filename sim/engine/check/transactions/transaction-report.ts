/** What is known of the isolation of transactions; data, which texts and pages only render. */
export interface TransactionReport {
  /** The isolation level or the guarantee that decides the verdict. */
  readonly expected: string;
  /** What the verdict stands for, where the name of a level does not say it. */
  readonly checks?: string;
  /** Why the verdict is `unknown`, if nothing breaks what is expected. */
  readonly undecided?: string;
  /** Empty for a workload that has one guarantee. */
  readonly levels: readonly LevelVerdict[];
  /** How often each anomaly was found, by the names of Adya and of Elle. Of cycles only the worst are looked for. */
  readonly anomalies: Readonly<Record<string, number>>;
  readonly findings: readonly TransactionFinding[];
}

/** `unknown`: nothing was found against it, but that does not show it. */
export interface LevelVerdict {
  readonly name: string;
  readonly verdict: "valid" | "invalid" | "unknown";
}

/** One anomaly, with the transactions that show it. */
export interface TransactionFinding {
  /** "G-single-item-realtime". */
  readonly anomaly: string;
  /** The weakest isolation level that forbids it. */
  readonly breaks: string;
  /** Whether the expected level forbids it. */
  readonly isForbidden: boolean;
  readonly summary: string;
  readonly transactions: readonly ShownTransaction[];
  /** Why each comes before the next; the last one leads back to the first. More than one when there are several cases. */
  readonly cycles: readonly ShownCycle[];
  readonly notes: readonly string[];
}

export interface ShownTransaction {
  /** "T1". */
  readonly name: string;
  /** The line of the file on which it was called. */
  readonly line: number;
  readonly process: string;
  readonly result: "ok" | "fail" | "indeterminate";
  /** What it did, as far as it matters: "append x 1, read y = [2]". */
  readonly did: string;
}

export interface ShownCycle {
  /** What must be so for it; null for a cycle that there is in any case. */
  readonly condition: string | null;
  readonly steps: readonly ShownStep[];
}

/** Written before, read from, replaced after it was read; the order of one client, and of time. */
export type DependencyKind = "ww" | "wr" | "rw" | "process" | "realtime";

export interface ShownStep {
  readonly from: string;
  readonly to: string;
  readonly kind: DependencyKind;
  readonly key: string | null;
  /** What follows "because". */
  readonly reason: string;
}
