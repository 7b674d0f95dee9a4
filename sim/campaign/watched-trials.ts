import { AbortedError } from "../kernel/kernel.ts";
import type { Plan } from "../contract/plan.ts";
import type { Experiment, ExperimentRunner } from "../explain/experiment.ts";
import { explain, type ExplainOptions, type FailureExplanation } from "../explain/explain.ts";
import { builtModule } from "../files/package-files.ts";
import { shrink, type Shrinking, type ShrinkOptions } from "../shrink/shrink.ts";
import type { TrialLimits, TrialResult } from "../shrink/trial.ts";
import { isDeath, startThreads, type WorkerThreads } from "../threads/worker-threads.ts";
import { hasOwnCode } from "./require-end.ts";
import type { TrialSetup } from "./trial-worker.ts";

type TrialThread = WorkerThreads<Experiment | null, TrialResult | null>;

const LOOK_EVERY_MS = 100;

/** Shrinks a plan that is known to end. */
export function shrinkWatched(plan: Plan, options: ShrinkOptions): Promise<Shrinking> {
  return watched(plan, (runner) => shrink(plan, options, runner));
}

/** Explains a plan that is known to end. */
export function explainWatched(plan: Plan, options: ExplainOptions): Promise<FailureExplanation | null> {
  return watched(plan, (runner) => explain(plan, options, runner));
}

/**
 * The user's own code may loop without ever waiting on a changed plan, and nothing in the same thread can
 * interrupt that. So the work gets a runner that does the trials of such code in another thread.
 */
async function watched<Result>(
  plan: Plan,
  work: (runner?: ExperimentRunner) => Promise<Result>,
): Promise<Result> {
  if (!hasOwnCode(plan)) return work();
  const setup: TrialSetup = { systemsModule: builtModule("systems").href, plan };
  const thread: TrialThread = startThreads(builtModule("trial-worker"), 1, setup);
  try {
    return await work((trial, limits) => runIn(thread, trial, limits));
  } finally {
    await thread.close();
  }
}

async function runIn(
  thread: TrialThread,
  trial: Experiment,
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
