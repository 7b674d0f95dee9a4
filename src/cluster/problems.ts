import type { Clock } from "@phyxius/clock";
import type { ProblemCode } from "../base/errors.ts";

export interface Problem {
  readonly code: ProblemCode;
  /** Whom it is about; null for the cluster. */
  readonly address: string | null;
  readonly message: string;
}

/** What the caller of `joinCluster` has to change. */
export class ProblemError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.message);
    this.problem = problem;
  }
}

/** After so long a problem is reported again. */
const REPEAT_MS = 60_000;
const REMEMBERED_MAX = 100;

/** The same mistake may be made again and again: once in a while is enough. */
export function createProblemReport(
  clock: Clock,
  report: (problem: Problem) => void,
): (problem: Problem) => void {
  const reportedMs = new Map<string, number>();
  return (problem) => {
    const { code, address, message } = problem;
    const { monoMs } = clock.now();
    // Whoever calls again does so from another port.
    const about = `${code} ${address?.replace(/:\d+$/, "") ?? message}`;
    if (monoMs - (reportedMs.get(about) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS) return;
    if (reportedMs.size >= REMEMBERED_MAX) reportedMs.clear();
    reportedMs.set(about, monoMs);
    report(problem);
  };
}
