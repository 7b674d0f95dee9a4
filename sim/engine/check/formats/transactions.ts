import { HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";

/**
 * Whether an insert is one of a pair of which only one may succeed, since each looks for the other first:
 * `[5 nil]` and `[nil 6]`, as Jepsen tests for anti-dependencies.
 */
export function isGuardedInsert(f: string, input: Data): boolean {
  if (f !== "insert" || !Array.isArray(input) || input.length !== 2) return false;
  const [, last] = input;
  const ids = Array.isArray(last) && last.length === 2 ? last : input;
  return ids.filter((id) => id === null).length === 1;
}

export function transactionProblem(line: number): HistoryProblem {
  return new HistoryProblem(
    line,
    "these are transactions, which read and write several keys at once: they are not judged here, where each " +
      "operation is about one object; checkRecording of cache-sim/sim judges them",
  );
}
