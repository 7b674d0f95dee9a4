import type { Control } from "../../engine/threads/control.ts";
import type { BatchResult, BatchTask } from "./batch-task.ts";

/** Runs batches, usually on worker threads. */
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
