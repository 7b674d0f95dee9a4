import type { Plan } from "../../engine/contract/plan.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";

export interface PageTask {
  readonly kind: "page";
  readonly plan: Plan;
  readonly command: string;
  /** Whether every violation counts as a failure, as with `--strict`. */
  readonly isStrict: boolean;
}

/**
 * Renders the HTML pages of runs in a worker thread, so that running out of memory kills only that thread. Yields null for a page
 * that ran out of memory, or whose run never ends.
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
