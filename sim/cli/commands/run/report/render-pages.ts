import type { Plan } from "../../../../engine/contract/plan.ts";
import { RECORDING_FACTOR } from "../../../../engine/threads/run-limit.ts";
import type { Finding } from "../../../../campaign/search/findings.ts";
import { runLimitMsOf, runWatched } from "../../../../campaign/search/watched-runs.ts";
import { startWorkers } from "../../../../campaign/search/worker-pool.ts";

export interface PageTask {
  readonly kind: "page";
  readonly slot: number;
  readonly plan: Plan;
  readonly command: string;
  /** Whether every violation counts as a failure, as with `--strict`. */
  readonly isStrict: boolean;
  /** The failures that are known of the plan. The page states those that are not violations. */
  readonly findings?: readonly Pick<Finding, "kind" | "summary">[];
}

/**
 * Renders the HTML pages of runs in a worker thread, within the limits of a replay. Yields null for a run
 * that exceeds them.
 */
export async function* renderPages(
  tasks: ReadonlyMap<string, Omit<PageTask, "kind" | "slot">>,
  runLimitMs?: number,
): AsyncIterable<[name: string, page: string | null]> {
  if (tasks.size === 0) return;
  const thread = startWorkers<PageTask, string>(1);
  try {
    for (const [name, task] of tasks) {
      const limitMs = RECORDING_FACTOR * (runLimitMs ?? runLimitMsOf(task.plan));
      const [page] = await runWatched([{ kind: "page", ...task } as const], thread, { limitMs });
      yield [name, typeof page === "string" ? page : null];
    }
  } finally {
    await thread.close();
  }
}
