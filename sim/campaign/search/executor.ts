import { type Control, createControl } from "../../engine/threads/control.ts";
import { loadRegistry } from "../../engine/registry/registry.ts";
import { withFilesOf } from "../../engine/registry/with-files.ts";
import { type BatchRunner, runBatch } from "./run-batch.ts";
import type { BatchResult, BatchTask } from "./batch-task.ts";

/** Runs batches, either on worker threads or in this thread. */
export interface Executor {
  readonly slotCount: number;
  /** The number of worker threads, or 0 if there are none. */
  readonly workerCount: number;
  readonly control: Control;
  /**
   * @param signal terminates the thread that runs the batch, which is the only way to stop code that never
   * yields
   */
  execute(task: BatchTask, signal?: AbortSignal): Promise<BatchResult>;
  /** Terminates the threads, including any batches that they are running. */
  close(): Promise<void>;
}

/** Runs batches in this thread, one at a time. Use it for tests and with a debugger. */
export async function createLocalExecutor(systemsModule: URL): Promise<Executor> {
  let registry = await loadRegistry(systemsModule);
  const { runTrials } = (await import(systemsModule.href)) as { runTrials?: BatchRunner };
  const control = createControl(1);
  return {
    slotCount: 1,
    workerCount: 0,
    control,
    async execute(task) {
      registry = await withFilesOf(registry, task.job);
      return runBatch(task, registry, control, runTrials);
    },
    close: async () => undefined,
  };
}
