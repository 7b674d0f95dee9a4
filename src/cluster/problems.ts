import type { Clock } from "@phyxius/clock";
import type { Configuration } from "../base/configuration.ts";
import type { Problem } from "../base/observe/reports.ts";

export type { Problem };

/** An error that aborts startup, and whose cause the caller of `joinCluster` must fix. */
export class ProblemError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.message);
    this.problem = problem;
  }
}

const REPEAT_MS = 60_000;
const REMEMBERED_MAX = 100;

/** Wraps `report` so that a recurring problem is reported at most once a minute. */
export function createProblemReport(
  clock: Clock,
  report: (problem: Problem) => void,
): (problem: Problem) => void {
  const reportedMs = new Map<string, number>();
  return (problem) => {
    const { code, address, message } = problem;
    const { monoMs } = clock.now();
    // Ignore the port, because each new connection from a peer has a different source port.
    const about = `${code} ${address?.replace(/:\d+$/, "") ?? message}`;
    if (monoMs - (reportedMs.get(about) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS) return;
    if (reportedMs.size >= REMEMBERED_MAX) reportedMs.clear();
    reportedMs.set(about, monoMs);
    report(problem);
  };
}

/** Remembers the reported problems that explain why a node is not ready. */
export class BlockingProblems {
  waiting: string | null = null;
  private lostMemory: string | null = null;

  readonly note = ({ code, message }: Problem): void => {
    if (code === "waiting") this.waiting = message;
    if (code === "lost-memory") this.lostMemory = message;
  };

  /**
   * Returns why the current membership change can never complete, or null.
   * @param configuration omitted while the node is starting
   */
  whyStuck(configuration?: Configuration): string | null {
    if (configuration?.previous === null) this.lostMemory = null;
    return this.lostMemory;
  }
}
