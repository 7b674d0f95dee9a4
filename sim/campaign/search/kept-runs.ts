/** Runs plans of earlier failures, from the regressions or a corpus, on the worker threads of a campaign. */
import type { Plan } from "../../engine/contract/plan.ts";
import { RunawayError } from "../../engine/kernel/kernel.ts";
import type { KeptRun } from "../../engine/regressions/regressions.ts";
import { isDeath } from "../../engine/threads/worker-threads.ts";
import { RUN_LIMIT_MS } from "./campaign.ts";
import { createWatchdog } from "./watchdog.ts";
import type { WorkerPool } from "./worker-pool.ts";

export interface KeptRunOptions {
  readonly workers: WorkerPool;
  /** The time limit of each run, in real time. */
  readonly limitMs?: number | undefined;
  readonly signal: AbortSignal;
  /** Called at once, and then a few times a second. */
  readonly onProgress: (doneCount: number) => void;
}

const LOOK_EVERY_MS = 100;

/** @returns for each plan its run, or the error that ended it, or undefined if the signal came first */
export async function runKeptPlans(
  plans: readonly Plan[],
  { workers, limitMs = RUN_LIMIT_MS, signal, onProgress }: KeptRunOptions,
): Promise<readonly (KeptRun | Error | undefined)[]> {
  if (plans.length === 0) return [];
  const { control, slotCount } = workers;
  const results: (KeptRun | Error | undefined)[] = plans.map(() => undefined);
  const waiting = plans.entries();
  const watchdog = createWatchdog<Plan>(control, slotCount, limitMs);
  let doneCount = 0;

  async function work(slot: number): Promise<void> {
    for (const [index, plan] of waiting) {
      if (signal.aborted) return;
      try {
        const ended = AbortSignal.any([signal, watchdog.watch(slot, plan)]);
        results[index] = await workers.runKept({ plan, slot }, ended);
      } catch (error) {
        if (signal.aborted) return;
        const tooLong = watchdog.reasonOf(slot);
        if (tooLong !== null) results[index] = new RunawayError(`${tooLong.summary}: ${tooLong.advice}`);
        else if (isDeath(error))
          results[index] = new RunawayError(`the thread of the run died: ${error.message}`);
        else results[index] = error instanceof Error ? error : new Error(String(error));
      } finally {
        control.clear(slot);
      }
      doneCount++;
    }
  }

  onProgress(0);
  const timer = setInterval(() => {
    watchdog.look();
    onProgress(doneCount);
  }, LOOK_EVERY_MS);
  try {
    await Promise.all(Array.from({ length: slotCount }, (_, slot) => work(slot)));
  } finally {
    clearInterval(timer);
  }
  return results;
}
