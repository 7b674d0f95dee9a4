/** A hook for observing which user code this thread's runs execute. It is set only with `--changed`. */
import type { Plan } from "../../../engine/contract/plan.ts";
import type { Instrumented } from "../../../engine/instrument/counters.ts";
import type { Driver } from "../../trials/trial-driver.ts";
import type { PairResult } from "../../trials/results.ts";

/** Observes the code that one run executes. */
export interface CodeWatch {
  evaluated(file: string, module: Instrumented, counts: Float64Array): void;
  /**
   * Called when a program reads the source of a function or class. @param text the source, including coverage
   * counters
   */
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
