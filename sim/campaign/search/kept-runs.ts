/** Runs plans of earlier failures, from the regressions or a corpus, on the worker threads of a campaign. */
import type { Plan } from "../../engine/contract/plan.ts";
import { RunawayError } from "../../engine/kernel/kernel.ts";
import type { KeptRun } from "../../engine/regressions/run-kept.ts";
import { LOOK_EVERY_MS } from "../../engine/threads/run-limit.ts";
import { isDeath, performAll } from "../../engine/threads/worker-threads.ts";
import { defaultRunLimitMs } from "./campaign.ts";
import { createWatchdog } from "./watchdog.ts";
import type { WorkerPool } from "./worker-pool.ts";
import { planOperationCount } from "../../engine/plan/arrivals.ts";

export interface KeptRunOptions {
  readonly workers: WorkerPool;
  /** The CPU time limit of each run. */
  readonly limitMs?: number | undefined;
  readonly signal: AbortSignal;
  /** Called immediately, and then a few times a second. */
  readonly onProgress: (doneCount: number) => void;
}

/** Returns, for each plan, its result, the error that ended it, or undefined if the signal aborted it. */
export async function runKeptPlans(
  plans: readonly Plan[],
  { workers, limitMs, signal, onProgress }: KeptRunOptions,
): Promise<readonly (KeptRun | Error | undefined)[]> {
  if (plans.length === 0) return [];
  const { control, slotCount } = workers;
  const watchdog = createWatchdog<Plan>(
    control,
    slotCount,
    limitMs ?? ((plan) => defaultRunLimitMs(planOperationCount(plan))),
  );
  let doneCount = 0;
  onProgress(0);
  const timer = setInterval(() => {
    watchdog.look();
    onProgress(doneCount);
  }, LOOK_EVERY_MS);
  return performAll(plans, workers, signal, async (plan, slot): Promise<KeptRun | Error> => {
    try {
      const ended = AbortSignal.any([signal, watchdog.watch(slot, plan)]);
      return await workers.perform({ kind: "kept", plan, slot }, ended);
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
