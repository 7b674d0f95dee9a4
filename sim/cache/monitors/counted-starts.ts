/**
 * Tests that a policy can save durable state while it is being created, as a policy that starts a new epoch
 * on each start would. No built-in policy does this, so this file wraps one.
 */
import type { Policy } from "../../../src/policies/policy.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { mayHaveSpoiledLog } from "../adapter/uses.ts";
import { reporterOf, wrapped } from "./watching.ts";

/** For each machine and disk, the last count of node starts that was confirmed as saved to the disk. */
const keptCountsIn = sharedInRun(() => new Map<string, number>());

/**
 * Wraps a policy to count its starts in `kit.durable`, and reports a violation if a restart loses a durable
 * count.
 */
export function countingStarts(policy: Policy, machine: MachineEnv, plan: Plan): Policy {
  const keptCounts = keptCountsIn(plan, machine);
  const disk = `${machine.id} ${machine.disk.number}`;
  return wrapped(policy, (kit) => {
    const found = Number(kit.durable.value ?? 0);
    const kept = keptCounts.get(disk) ?? 0;
    if (found < kept && !mayHaveSpoiledLog(plan, machine.trueUs() / 1000))
      reporterOf(machine)(
        `${machine.id} was told that its count of ${kept} starts was kept, and found ${found}`,
      );
    kit.durable.save(found + 1, (end) => {
      if (end === "kept") keptCounts.set(disk, found + 1);
    });
    return policy.create(kit);
  });
}
