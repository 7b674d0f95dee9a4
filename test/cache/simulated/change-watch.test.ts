import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { createChangeWatch } from "../../../sim/cache/monitors/change-watch.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import type { Cache, CacheEvent } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { outcomeOf } from "../../support/api-runs.ts";

const PLAN: Plan = cachePlan({
  cluster: { machines: ["n1", "n2", "n3", "n4", "s1"], spares: ["s1"], replication: 3 },
  changes: [{ atMs: 500, drain: ["n4"] }],
});

/** What is wrong when nodes change their members in that way. */
async function problemsOf(changes: (cache: Cache) => Cache["changeMembers"]): Promise<string> {
  const { violations } = await outcomeOf(PLAN, (cache) => ({ changeMembers: changes(cache) }));
  return violations.map(({ summary }) => summary).join("; ");
}

test("a membership change requested by the plan causes no violation", async () => {
  expect(await problemsOf((cache) => (change, options) => cache.changeMembers(change, options))).toBe("");
});

test("a membership change that the plan did not request is a violation", async () => {
  const problems = await problemsOf(
    (cache) => (change, options) => cache.changeMembers({ ...change, add: ["s1"] }, options),
  );
  expect(problems).toContain("s1 when the run ends, and should be n1, n2 and n3");
});

test("a membership change reported as complete before the drained machine knows is a violation", async () => {
  const problems = await problemsOf((cache) => async (change, options) => {
    void cache.changeMembers(change, options);
    return { ...cache.members(), epoch: 3 };
  });
  expect(problems).toContain("reported as made, and n4 had not heard of it");
});

/** The watch of n1 after a change from n1, n2 and n3 to these members. */
function afterChange(plan: Partial<Plan>, members: readonly string[], silent: string) {
  const machine = { id: "n1", incarnation: 1, trueUs: () => 0 };
  const watch = createChangeWatch(machine as unknown as MachineEnv, cachePlan(plan), false);
  watch.note({ type: "cache.health_check.failure", nodeId: silent } as CacheEvent);
  const previous: readonly string[] = ["n1", "n2", "n3"];
  watch.note({ type: "cache.membership.changed", epoch: 2, members, previous } as CacheEvent);
  return watch;
}

test("a removed node is expected to stay on standby only under multi-paxos, and only if it was replaced while unreachable", () => {
  const swapped = ["n1", "n2", "s1"];
  const standbys = (policy: string, silent: string, members = swapped, last = members) =>
    afterChange({ policy }, members, silent).standbysBeside(last);
  expect(standbys("multi-paxos", "n3")).toEqual(["n3"]);
  expect(standbys("multi-paxos", "n2")).toEqual([]);
  expect(standbys("abd", "n3")).toEqual([]);
  expect(standbys("multi-paxos", "n3", ["n1", "n2"])).toEqual([]);
  expect(standbys("multi-paxos", "n3", swapped, [...swapped, "s2"])).toEqual([]);
});
