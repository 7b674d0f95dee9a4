import { AbortedError, RunawayError } from "../../engine/kernel/kernel.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { defaultRunLimitMs } from "./campaign.ts";
import {
  overrunAdvice,
  overrunSummary,
  type RunLimit,
  startRunLimit,
} from "../../engine/threads/run-limit.ts";
import { isDeath, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { Experiment } from "../explain/experiment.ts";
import { type KeptTask, startWorkers } from "./worker-pool.ts";
import { planOperationCount } from "../../engine/plan/arrivals.ts";

export interface RequireEndOptions {
  /** The time limit of the run, in CPU time. Default: one minute. */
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
  if (hasOwnCode(plan)) await withTrialThread((thread) => requireEndIn(thread, plan, options));
}

/** `load` only loads the files of a plan, so that later tasks find them. */
export type TrialTask =
  | KeptTask
  | { readonly kind: "load"; readonly plan: Plan }
  | { readonly kind: "trial"; readonly experiment: Experiment };

export type TrialThread = WorkerThreads<TrialTask, unknown>;

export async function withTrialThread<Result>(
  work: (thread: TrialThread) => Promise<Result>,
): Promise<Result> {
  const thread = startWorkers<TrialTask, unknown>(1);
  try {
    return await work(thread);
  } finally {
    await thread.close();
  }
}

/** Like {@link requireEnd}, in a thread that keeps its compiled code for later trials. */
export async function requireEndIn(
  thread: TrialThread,
  plan: Plan,
  { limitMs = defaultRunLimitMs(planOperationCount(plan)), signal }: RequireEndOptions,
): Promise<void> {
  let limit: RunLimit | undefined;
  try {
    // The limit is for the run, not for loading its code.
    await thread.perform({ kind: "load", plan }, AbortSignal.any([signal]));
    limit = startRunLimit(limitMs);
    await thread.perform({ kind: "kept", plan, slot: 0 }, AbortSignal.any([signal, limit.signal]));
  } catch (error) {
    if (signal.aborted) throw new AbortedError("the run was stopped");
    const overrun = limit?.overrun();
    if (overrun) throw new RunawayError(`${overrunSummary(overrun)}: ${overrunAdvice(overrun)}`);
    if (isDeath(error)) throw new RunawayError(`the thread of the run died: ${error.message}`);
    // Other errors occur again in the thread of the caller, with more details.
  } finally {
    limit?.clear();
  }
}

/** Whether a run of the plan calls code of the user's own. */
export function hasOwnCode({ policy, invariants }: Plan): boolean {
  return isSubjectFile(policy) || invariants.some(isInvariantFile);
}
