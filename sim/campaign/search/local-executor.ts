import { createControl } from "../../engine/threads/control.ts";
import type { Executor } from "./executor.ts";
import { loadRegistry } from "../../engine/registry/registry.ts";
import { withFilesOf } from "../../engine/registry/with-files.ts";
import { runBatch } from "./run-batch.ts";

/** Runs batches in this thread, one at a time. Use it for tests and with a debugger. */
export async function createLocalExecutor(systemsModule: URL): Promise<Executor> {
  let registry = await loadRegistry(systemsModule);
  const control = createControl(1);
  return {
    slotCount: 1,
    workerCount: 0,
    control,
    async execute(task) {
      registry = await withFilesOf(registry, task.job);
      return runBatch(task, registry, control);
    },
    close: async () => undefined,
  };
}
