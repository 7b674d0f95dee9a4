/** Creates state that all machines of one run share, and that no other run sees. */
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";

/** Returns the run's shared state. Call this exactly once for each incarnation of a machine. */
export type SharedInRun<Shared> = (plan: Plan, machine: Pick<MachineEnv, "id" | "incarnation">) => Shared;

interface Run<Shared> {
  /** The latest incarnation of each machine. */
  readonly incarnations: Map<string, number>;
  readonly shared: Shared;
}

export function sharedInRun<Shared>(create: (plan: Plan) => Shared): SharedInRun<Shared> {
  // Runs execute one at a time, so keep only the latest. Otherwise every plan that a caller retains would retain its cluster.
  let latest = new WeakMap<Plan, Run<Shared>>();
  return (plan, { id, incarnation }) => {
    let run = latest.get(plan);
    // If the incarnation number has not grown, the same plan is running again. Checking for incarnation 1 is not enough, because
    // another release may have run that incarnation.
    if (run === undefined || incarnation <= (run.incarnations.get(id) ?? 0)) {
      run = { incarnations: new Map(), shared: create(plan) };
      latest = new WeakMap([[plan, run]]);
    }
    run.incarnations.set(id, incarnation);
    return run.shared;
  };
}
