import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Cache } from "../../../src/index.ts";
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

test("a change that operators ask for is right", async () => {
  expect(await problemsOf((cache) => (change, options) => cache.changeMembers(change, options))).toBe("");
});

test("a change that no operator has asked for is noticed", async () => {
  const problems = await problemsOf(
    (cache) => (change, options) => cache.changeMembers({ ...change, add: ["s1"] }, options),
  );
  expect(problems).toContain("agreed in epoch 2 to add s1, remove n4, and no operator has asked for that");
});

test("a change that is reported before the drained machine knows is noticed", async () => {
  const problems = await problemsOf((cache) => async (change, options) => {
    void cache.changeMembers(change, options);
    return { ...cache.members(), epoch: 3 };
  });
  expect(problems).toContain("reported as made, and n4 had not heard of it");
});
