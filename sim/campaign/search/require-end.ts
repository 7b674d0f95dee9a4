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
  /** The run's CPU time limit. Default: one minute, or more for a very long plan. */
  readonly limitMs?: number | undefined;
  readonly signal: AbortSignal;
}

/**
 * Checks that a plan terminates by first running it in another thread. User code may loop without yielding, and nothing in the
 * same thread could interrupt that, not even Ctrl-C.
 *
 * @throws RunawayError, AbortedError
 */
export async function requireEnd(plan: Plan, options: RequireEndOptions): Promise<void> {
  if (hasOwnCode(plan)) await withTrialThread((thread) => requireEndIn(thread, plan, options));
}

/** A task for the trial thread. `load` only loads a plan's files, in preparation for later tasks. */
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
    // Load the code first, so that loading does not count towards the time limit.
    await thread.perform({ kind: "load", plan }, AbortSignal.any([signal]));
    limit = startRunLimit(limitMs);
    await thread.perform({ kind: "kept", plan, slot: 0 }, AbortSignal.any([signal, limit.signal]));
  } catch (error) {
    if (signal.aborted) throw new AbortedError("the run was stopped");
    const overrun = limit?.overrun();
    if (overrun) throw new RunawayError(`${overrunSummary(overrun)}: ${overrunAdvice(overrun)}`);
    if (isDeath(error)) throw new RunawayError(`the thread of the run died: ${error.message}`);
    // Ignore other errors. They recur when the caller runs the plan, with more detail.
  } finally {
    limit?.clear();
  }
}

/** Whether running the plan executes any user code. */
export function hasOwnCode({ policy, invariants }: Plan): boolean {
  return isSubjectFile(policy) || invariants.some(isInvariantFile);
}
