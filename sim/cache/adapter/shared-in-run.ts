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
  // Keep only the latest run's state, which is enough because runs execute one at a time. Otherwise a caller
  // that keeps old plans would also keep their clusters in memory.
  let latest = new WeakMap<Plan, Run<Shared>>();
  return (plan, { id, incarnation }) => {
    let run = latest.get(plan);
    // Create new state if the machine's incarnation number has not grown, because that means the same plan is
    // being run again. Testing for incarnation 1 would not work, because that incarnation may have run the
    // code of another release.
    if (run === undefined || incarnation <= (run.incarnations.get(id) ?? 0)) {
      run = { incarnations: new Map(), shared: create(plan) };
      latest = new WeakMap([[plan, run]]);
    }
    run.incarnations.set(id, incarnation);
    return run.shared;
  };
}
