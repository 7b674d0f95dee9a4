/**
 * The hook through which the loader instruments the user's code for coverage. `counting.active` is null when
 * coverage is off.
 */
import type { Instrumented } from "../../../engine/instrument/counters.ts";

export interface Counting {
  /** Adds coverage counters to a file. Returns null if the file is excluded from coverage. */
  readonly instrument: (file: string, text: string) => Instrumented | null;
  /** Returns the array of coverage counters for a module that is being evaluated. */
  readonly countersOf: (file: string, module: Instrumented) => Float64Array;
}

export const counting: { active: Counting | null } = { active: null };
