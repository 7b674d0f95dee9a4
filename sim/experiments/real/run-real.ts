import type { Plan } from "../../engine/contract/plan.ts";
import { REAL_TIME } from "../../engine/run/real-time.ts";
import type { Programs } from "../../engine/contract/programs.ts";
import type { System } from "../../engine/contract/system.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { run } from "../../engine/run/run.ts";
import type { RunOptions } from "../../engine/run/run-options.ts";
import { type Replay, replay } from "../../engine/trace/replay.ts";
import { type PossiblePlan, possiblePlan } from "./possible-plan.ts";
import { inProcesses } from "./real-host.ts";

export interface RealRun extends PossiblePlan {
  /** Names of invariants that only the simulator can check. */
  readonly unchecked: readonly string[];
  /**
   * Runs the plan once with real processes. The result is not reproducible.
   *
   * @param isAborted called from time to time; if it returns true, the run rejects with an AbortedError
   */
  run(isAborted: () => boolean): Promise<Replay>;
  simulate(): Promise<Outcome>;
}

/** Thrown if a plan cannot be run with real processes. The message is one sentence. */
export class NoProcessesError extends RangeError {
  override readonly name = "NoProcessesError";
}

/**
 * Prepares a plan for a run with real processes.
 *
 * @param others replaces the system's own programs, or parts of them
 * @throws NoProcessesError if the system has no programs that can run the plan
 */
export function prepareRealRun(
  given: Plan,
  { system, invariants }: RunOptions,
  others?: Partial<Programs>,
): RealRun {
  const programs = others === undefined ? system.programs : withOthers(system, others);
  if (programs === undefined) {
    throw new NoProcessesError(`${system.name} does not say how its machines run as processes`);
  }
  const problem = programs.problem?.(given) ?? null;
  if (problem !== null) throw new NoProcessesError(problem);
  const { plan, leftOut } = possiblePlan(given, programs);
  const checked = invariants.filter(({ looksInside }) => looksInside !== true);
  const timed = new Set(checked.filter(({ dependsOnSpeed }) => dependsOnSpeed).map(({ name }) => name));
  return {
    plan,
    leftOut,
    unchecked: invariants.filter((invariant) => !checked.includes(invariant)).map(({ name }) => name),
    simulate: () => run(programs.simulated?.(plan) ?? plan, { system, invariants: checked }),
    async run(isAborted) {
      const options = { system: inProcesses(system, programs), invariants: checked, isAborted };
      const replayed = await replay(plan, options);
      const { outcome } = replayed;
      const violations = outcome.violations.map((violation) =>
        timed.has(violation.invariant) ? { ...violation, endedBy: REAL_TIME } : violation,
      );
      return { ...replayed, outcome: { ...outcome, violations } };
    },
  };
}

function withOthers({ programs }: System, others: Partial<Programs>): Programs | undefined {
  return programs === undefined ? undefined : { ...programs, inside: undefined, ...others };
}
