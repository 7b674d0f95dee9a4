import { builtModule } from "../../engine/files/package-files.ts";
import { startThreads, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { PageTask } from "./page-worker.ts";

/** Makes pages of runs. */
export interface Pages {
  /** Null if the run cannot end, or if it or its page does not fit into memory. */
  pageOf(task: PageTask): Promise<string | null>;
  close(): Promise<void>;
}

/**
 * Pages are made in a thread of their own: one that does not fit into memory ends the thread, and not the process. It starts
 * with the first page.
 */
export function startPages(): Pages {
  let thread: WorkerThreads<PageTask, string> | undefined;
  return {
    pageOf(task) {
      thread ??= startThreads(builtModule("page-worker"), 1, builtModule("systems").href);
      return thread.perform(task).catch(() => null);
    },
    close: async () => thread?.close(),
  };
}
