/** What the page of a study draws from. */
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
  /** The most that it promises, in a few words. */
  readonly promise: string;
  readonly estimates: readonly StudyEstimate[];
}

interface StudyEstimate {
  readonly value: number | null;
  readonly low: number | null;
  readonly high: number | null;
  /** The number of runs that never recovered, if there are any. */
  readonly endlessCount?: number;
  /** Of what rests on CPU costs: the ratio of two may be wrong by this share. */
  readonly model?: { readonly error: number };
}
