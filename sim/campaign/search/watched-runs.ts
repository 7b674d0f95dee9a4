/** Runs single plans on worker threads, under the same watchdog as the seeds of a campaign. */
import type { Plan } from "../../engine/contract/plan.ts";
import { RunawayError } from "../../engine/kernel/kernel.ts";
import { LOOK_EVERY_MS } from "../../engine/threads/run-limit.ts";
import { isDeath, performAll } from "../../engine/threads/worker-threads.ts";
import { defaultRunLimitMs } from "./campaign.ts";
import { createWatchdog } from "./watchdog.ts";
import type { WorkerPool } from "./worker-pool.ts";
import { planOperationCount } from "../../engine/plan/arrivals.ts";

export interface WatchedRunOptions {
  /** The CPU time limit of each run. Default: one minute, or more for a very long plan. */
  readonly limitMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called immediately, and then a few times a second. */
  readonly onProgress?: (doneCount: number) => void;
}

export const runLimitMsOf = (plan: Plan): number => defaultRunLimitMs(planOperationCount(plan));

/** Returns, for each task, its result, the error that ended it, or undefined if the signal aborted it. */
export async function runWatched<Task extends { readonly plan: Plan }, Result>(
  tasks: readonly Task[],
  workers: WorkerPool<Task & { readonly slot: number }, Result>,
  { limitMs, signal = new AbortController().signal, onProgress }: WatchedRunOptions,
): Promise<readonly (Result | Error | undefined)[]> {
  if (tasks.length === 0) return [];
  const { control, slotCount } = workers;
  const watchdog = createWatchdog<Plan>(control, slotCount, limitMs ?? runLimitMsOf);
  let doneCount = 0;
  onProgress?.(0);
  const timer = setInterval(() => {
    watchdog.look();
    onProgress?.(doneCount);
  }, LOOK_EVERY_MS);
  return performAll(tasks, workers, signal, async (task, slot): Promise<Result | Error> => {
    try {
      const ended = AbortSignal.any([signal, watchdog.watch(slot, task.plan)]);
      return await workers.perform({ ...task, slot }, ended);
    } catch (error) {
      if (signal.aborted) throw error;
      const tooLong = watchdog.reasonOf(slot);
      if (tooLong !== null) return new RunawayError(`${tooLong.summary}: ${tooLong.advice}`);
      if (isDeath(error)) return new RunawayError(`the thread of the run died: ${error.message}`);
      return error instanceof Error ? error : new Error(String(error));
    } finally {
      control.clear(slot);
      doneCount++;
    }
  }).finally(() => clearInterval(timer));
}
