import { AbortedError, RunawayError } from "../../engine/kernel/kernel.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { RUN_LIMIT_MS } from "./campaign.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import { isDeath, startThreads, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { TrialResult } from "../../engine/shrink/trial.ts";
import type { TrialSetup, TrialTask } from "./trial-worker.ts";

export interface RequireEndOptions {
  /** The time limit of the run, in real time. Default: one minute. */
  readonly limitMs?: number | undefined;
  readonly signal: AbortSignal;
}

/**
 * Checks that a plan ends, before this thread runs it. The user's own code may loop without ever waiting, and
 * nothing in the same thread can interrupt that, not even Ctrl-C. So this runs the plan in another thread
 * first.
 *
 * @throws RunawayError, AbortedError
 */
export async function requireEnd(plan: Plan, options: RequireEndOptions): Promise<void> {
  if (hasOwnCode(plan)) await withTrialThread(plan, (thread) => requireEndIn(thread, options));
}

export type TrialThread = WorkerThreads<TrialTask, TrialResult | null>;

export async function withTrialThread<Result>(
  plan: Plan,
  work: (thread: TrialThread) => Promise<Result>,
): Promise<Result> {
  const setup: TrialSetup = { systemsModule: builtModule("systems").href, plan };
  const thread: TrialThread = startThreads(builtModule("trial-worker"), 1, setup);
  try {
    return await work(thread);
  } finally {
    await thread.close();
  }
}

/** Like {@link requireEnd}, in a thread that keeps its compiled code for later trials. */
export async function requireEndIn(
  thread: TrialThread,
  { limitMs = RUN_LIMIT_MS, signal }: RequireEndOptions,
): Promise<void> {
  let limit: AbortSignal | undefined;
  try {
    // The limit is for the run, not for loading its code.
    await thread.perform("load", AbortSignal.any([signal]));
    limit = AbortSignal.timeout(limitMs);
    await thread.perform("run", AbortSignal.any([signal, limit]));
  } catch (error) {
    if (signal.aborted) throw new AbortedError("the run was stopped");
    if (limit?.aborted === true) {
      throw new RunawayError(
        `the run had not ended after ${limitMs / 1000} s of real time, and was stopped: something loops without waiting`,
      );
    }
    if (isDeath(error)) throw new RunawayError(`the thread of the run died: ${error.message}`);
    // Other errors occur again in the thread of the caller, with more details.
  }
}

/** Whether a run of the plan calls code of the user's own. */
export function hasOwnCode({ policy, invariants }: Plan): boolean {
  return isSubjectFile(policy) || invariants.some(isInvariantFile);
}
