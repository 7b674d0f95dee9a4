import type { Plan } from "../../engine/contract/plan.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";

export interface PageTask {
  readonly kind: "page";
  readonly plan: Plan;
  /** Replays the run. */
  readonly command: string;
  /** Whether every violation is unexpected. */
  readonly isStrict: boolean;
}

/**
 * Makes the pages of runs in a thread of their own: one that does not fit into memory ends the thread, and not the process.
 * Such a page is null, as is that of a run that cannot end.
 */
export async function* pagesOf(
  tasks: ReadonlyMap<string, Omit<PageTask, "kind">>,
): AsyncIterable<[name: string, page: string | null]> {
  if (tasks.size === 0) return;
  const thread = startWorkers<PageTask, string>(1);
  try {
    for (const [name, task] of tasks)
      yield [name, await thread.perform({ kind: "page", ...task }).catch(() => null)];
  } finally {
    await thread.close();
  }
}
