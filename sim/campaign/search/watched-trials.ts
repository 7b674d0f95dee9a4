import { AbortedError } from "../../engine/kernel/kernel.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Experiment, ExperimentRunner } from "../explain/experiment.ts";
import type { ExplainOptions, FailureExplanation } from "../explain/explain.ts";
import { shrink, type Shrinking, type ShrinkOptions } from "../../engine/shrink/shrink.ts";
import type { CandidateLimits, CandidateResult } from "../../engine/shrink/trial.ts";
import { isDeath } from "../../engine/threads/worker-threads.ts";
import {
  hasOwnCode,
  requireEndIn,
  type RequireEndOptions,
  type TrialThread,
  withTrialThread,
} from "./require-end.ts";

const LOOK_EVERY_MS = 100;

/**
 * Shrinks a plan, running any user code in another thread.
 *
 * @param ending if given, first checks that the plan terminates, and throws the errors of `requireEnd`
 */
export function shrinkWatched(
  plan: Plan,
  options: ShrinkOptions,
  ending?: RequireEndOptions,
): Promise<Shrinking> {
  return watched(plan, ending, (runner) => shrink(plan, options, runner));
}

/**
 * Explains a plan's failure, running any user code in another thread. @param ending as for
 * {@link shrinkWatched}
 */
export async function explainWatched(
  plan: Plan,
  options: ExplainOptions,
  ending?: RequireEndOptions,
): Promise<FailureExplanation | null> {
  // Imported lazily, because campaigns use this file only for shrinking.
  const { explain } = await import("../explain/explain.ts");
  return watched(plan, ending, (runner) => explain(plan, options, runner));
}

/**
 * Gives `work` a runner that executes user code in another thread. That code may loop forever on a modified
 * plan, and could not be interrupted in this thread.
 */
async function watched<Result>(
  plan: Plan,
  ending: RequireEndOptions | undefined,
  work: (runner?: ExperimentRunner) => Promise<Result>,
): Promise<Result> {
  if (!hasOwnCode(plan)) return work();
  return withTrialThread(async (thread) => {
    if (ending !== undefined) await requireEndIn(thread, plan, ending);
    return work((trial, limits) => runIn(thread, trial, limits));
  });
}

async function runIn(
  thread: TrialThread,
  experiment: Experiment,
  { isAborted, limitMs }: CandidateLimits,
): Promise<CandidateResult> {
  const stop = new AbortController();
  const looking = setInterval(() => {
    if (isAborted()) stop.abort();
  }, LOOK_EVERY_MS);
  let limit: NodeJS.Timeout | undefined;
  try {
    // Load the code first, so that loading does not count towards the time limit.
    await thread.perform({ kind: "load", plan: experiment.candidate }, stop.signal);
    limit = setTimeout(() => stop.abort(), limitMs);
    return (await thread.perform({ kind: "trial", experiment }, stop.signal)) as CandidateResult;
  } catch (error) {
    if (isAborted()) throw new AbortedError("the run was stopped");
    if (stop.signal.aborted || isDeath(error)) return { kind: "unfinished" };
    throw error;
  } finally {
    clearInterval(looking);
    clearTimeout(limit);
  }
}
