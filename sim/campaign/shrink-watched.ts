import { AbortedError } from "../kernel/kernel.ts";
import type { Plan } from "../contract/plan.ts";
import { builtModule } from "../files/package-files.ts";
import { shrink, type Shrinking, type ShrinkOptions } from "../shrink/shrink.ts";
import type { Trial, TrialLimits, TrialResult } from "../shrink/trial.ts";
import { isDeath, startThreads, type WorkerThreads } from "../threads/worker-threads.ts";
import { hasOwnCode } from "./require-end.ts";
import type { TrialSetup } from "./trial-worker.ts";

type TrialThread = WorkerThreads<Trial | null, TrialResult | null>;

const LOOK_EVERY_MS = 100;

/**
 * Shrinks a plan that is known to end. The user's own code may loop without ever waiting on a smaller plan, and
 * nothing in the same thread can interrupt that. So another thread runs the smaller plans of such code.
 */
export async function shrinkWatched(plan: Plan, options: ShrinkOptions): Promise<Shrinking> {
  if (!hasOwnCode(plan)) return shrink(plan, options);
  const setup: TrialSetup = { systemsModule: builtModule("systems").href, plan };
  const thread: TrialThread = startThreads(builtModule("trial-worker"), 1, setup);
  try {
    return await shrink(plan, options, (trial, limits) => runIn(thread, trial, limits));
  } finally {
    await thread.close();
  }
}

async function runIn(
  thread: TrialThread,
  trial: Trial,
  { isAborted, limitMs }: TrialLimits,
): Promise<TrialResult> {
  const stop = new AbortController();
  const looking = setInterval(() => {
    if (isAborted()) stop.abort();
  }, LOOK_EVERY_MS);
  let limit: NodeJS.Timeout | undefined;
  try {
    // The limit is for the run, not for loading its code.
    await thread.perform(null, stop.signal);
    limit = setTimeout(() => stop.abort(), limitMs);
    return (await thread.perform(trial, stop.signal)) as TrialResult;
  } catch (error) {
    if (isAborted()) throw new AbortedError("the run was stopped");
    if (stop.signal.aborted || isDeath(error)) return { kind: "unfinished" };
    throw error;
  } finally {
    clearInterval(looking);
    clearTimeout(limit);
  }
}
