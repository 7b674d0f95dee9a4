import type { Plan } from "../../engine/contract/plan.ts";
import type { KeptRun } from "../../engine/regressions/regressions.ts";
import { createControl } from "../../engine/threads/control.ts";
import type { BatchTask, Executor } from "./executor.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import type { BatchResult } from "./run-batch.ts";
import { startThreads } from "../../engine/threads/worker-threads.ts";

/** The data with which every worker starts. */
export interface WorkerSetup {
  readonly systemsModule: string;
  readonly control: SharedArrayBuffer;
}

export interface WorkerPoolOptions {
  /** A module that exports `systems`, the systems under test. */
  readonly systemsModule: URL;
  readonly workers: number;
}

/** A plan of an earlier failure, and the slot in which it runs. */
export interface KeptTask {
  readonly plan: Plan;
  readonly slot: number;
}

export interface WorkerPool extends Executor {
  /** @param signal ends the thread that runs the plan */
  runKept(task: KeptTask, signal: AbortSignal): Promise<KeptRun>;
}

/** Starts threads that run batches, so that the thread of the campaign stays free for signals and progress. */
export function startWorkers({ systemsModule, workers }: WorkerPoolOptions): WorkerPool {
  const control = createControl(workers);
  const setup: WorkerSetup = { systemsModule: systemsModule.href, control: control.buffer };
  const threads = startThreads<BatchTask | KeptTask, BatchResult | KeptRun>(
    builtModule("worker"),
    workers,
    setup,
  );
  return {
    slotCount: workers,
    workerCount: workers,
    control,
    execute: (task, signal) => threads.perform(task, signal) as Promise<BatchResult>,
    runKept: (task, signal) => threads.perform(task, signal) as Promise<KeptRun>,
    close: () => threads.close(),
  };
}
