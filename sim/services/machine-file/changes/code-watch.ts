/** Who wants to know which code the runs of this thread use. Nobody does without `--changed`. */
import type { Plan } from "../../../engine/contract/plan.ts";
import type { Instrumented } from "../../nodejs/program/transform/counters.ts";
import type { Driver } from "../../trials/trial-driver.ts";
import type { PairResult } from "../../trials/results.ts";

/** Of one run. */
export interface CodeWatch {
  evaluated(file: string, module: Instrumented, counts: Float64Array): void;
  /** A program has asked for the text of a function or a class. @param text with its counters */
  quoted(text: string): void;
  watched(driver: Driver): Driver;
  afterPair?(result: PairResult): void;
}

export const codeWatch: { begin: ((plan: Plan) => CodeWatch) | null } = { begin: null };

export async function withCodeWatch<T>(begin: (plan: Plan) => CodeWatch, work: () => Promise<T>): Promise<T> {
  const outer = codeWatch.begin;
  codeWatch.begin = begin;
  try {
    return await work();
  } finally {
    codeWatch.begin = outer;
  }
}
