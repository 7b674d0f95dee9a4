/** What all machines of a run share, and no other run sees. */
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";

/** Call this once for each incarnation of a machine. */
export type SharedInRun<Shared> = (plan: Plan, machine: Pick<MachineEnv, "id" | "incarnation">) => Shared;

interface Run<Shared> {
  /** The latest incarnation of each machine. */
  readonly incarnations: Map<string, number>;
  readonly shared: Shared;
}

export function sharedInRun<Shared>(create: (plan: Plan) => Shared): SharedInRun<Shared> {
  // Runs take turns, so this holds only the latest. Otherwise each plan that a caller keeps would keep its cluster.
  let latest = new WeakMap<Plan, Run<Shared>>();
  return (plan, { id, incarnation }) => {
    let run = latest.get(plan);
    // The same plan may have run before. The first incarnations of its machines may have had another release.
    if (run === undefined || incarnation <= (run.incarnations.get(id) ?? 0)) {
      run = { incarnations: new Map(), shared: create(plan) };
      latest = new WeakMap([[plan, run]]);
    }
    run.incarnations.set(id, incarnation);
    return run.shared;
  };
}
