/** Whether the loader counts what runs of the user's code, and the counters of the present run. */
import type { Instrumented } from "./transform/counters.ts";

export interface Counting {
  /** Null for a file that is not to be counted. */
  readonly instrument: (file: string, text: string) => Instrumented | null;
  /** The counters of a module that a program evaluates. */
  readonly countersOf: (file: string, module: Instrumented) => Float64Array;
}

export const counting: { active: Counting | null } = { active: null };
