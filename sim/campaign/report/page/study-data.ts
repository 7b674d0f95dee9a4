export interface StudyData {
  readonly measures: readonly string[];
  readonly better: readonly ("less" | "more")[];
  readonly units: readonly string[];
  readonly rows: readonly StudyPoint[];
}

/** A policy under a condition, with an estimate of each measure. */
export interface StudyPoint {
  readonly condition: string;
  readonly policy: string;
  /** A short description of the policy's strongest guarantee. */
  readonly promise: string;
  readonly estimates: readonly StudyEstimate[];
}

interface StudyEstimate {
  readonly value: number | null;
  readonly low: number | null;
  readonly high: number | null;
  /** The number of runs that never recovered, if there are any. */
  readonly endlessCount?: number;
  /**
   * For a figure that depends on the CPU cost model: the relative error of a ratio between two such figures.
   */
  readonly model?: { readonly error: number };
}
