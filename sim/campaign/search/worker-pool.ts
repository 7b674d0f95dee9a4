import { availableParallelism } from "node:os";
import type { Plan } from "../../engine/contract/plan.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import type { KeptRun } from "../../engine/regressions/run-kept.ts";
import { createControl } from "../../engine/threads/control.ts";
import { receiveSecrets, type WithSecrets } from "../../engine/threads/thread-secrets.ts";
import { startThreads, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { Executor } from "./executor.ts";

export interface WorkerSetup {
  readonly systemsModule: string;
  readonly control: SharedArrayBuffer;
}

export interface KeptTask {
  readonly kind: "kept";
  readonly plan: Plan;
  readonly slot: number;
}

/** A pool that runs batches, and any other kind of task that `sim/cli/worker.ts` handles. */
export type WorkerPool<Task = KeptTask, Result = KeptRun> = Executor & WorkerThreads<Task, Result>;

/**
 * Starts threads that run plans, so that this thread stays free for signals and progress.
 *
 * @param systemsModule exports `systems`, the systems under test
 * @param entry a build of `sim/cli/worker.ts`, which must be in the same bundle as `systemsModule`
 */
export function startWorkers<Task = KeptTask, Result = KeptRun>(
  workerCount = availableParallelism(),
  systemsModule = builtModule("systems"),
  entry = builtModule("worker"),
): WorkerPool<Task, Result> {
  const control = createControl(workerCount);
  const setup: WorkerSetup = { systemsModule: systemsModule.href, control: control.buffer };
  const threads = startThreads<unknown, WithSecrets<never>>(entry, workerCount, setup);
  const perform = (task: unknown, signal?: AbortSignal) => threads.perform(task, signal).then(receiveSecrets);
  return {
    ...threads,
    workerCount,
    control,
    perform,
    execute: (task, signal) => perform({ kind: "batch", ...task }, signal),
  };
}
