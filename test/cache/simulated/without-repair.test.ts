import { expect, test } from "vitest";
import { policy as example } from "../../../examples/my-policy.ts";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { drawPlan, run } from "../../../sim/cli/entries/index.ts";
import type { Policy } from "../../../src/index.ts";
import { majority } from "../../support/majority-policy.ts";

/** Runs a policy that has fixed owners and no repair, and that keeps only one copy of each key. */
async function violatedBy(faults: object[], declarations: Partial<Policy> = {}) {
  const policy = { ...example, hasFixedOwners: true, ...declarations };
  const workload = { clients: 3, operations: 30 };
  const plan = drawPlan(
    { name: "no-repair", story: "One copy.", workload, swarm: false, faults },
    { policy: "abd", seed: 1 },
  );
  const { violations } = await run(
    { ...plan, policy: policy.name, progress: { limitMs: 3000, keepMs: 100 } },
    { system: createCacheSystem([policy]) },
  );
  return violations.map(({ invariant }) => invariant);
}

test("a policy without repair does not violate no-leftovers by never catching up", async () => {
  expect(await violatedBy([])).not.toContain("no-leftovers");
});

test("crashing nodes right after they acknowledge a write makes a policy without repair violate linearizability", async () => {
  const crash = { kind: "crash", count: 6, lasts: "10ms", when: { sends: "store-reply", within: "2s" } };
  expect(await violatedBy([])).not.toContain("linearizable");
  expect(await violatedBy([crash])).toContain("linearizable");
});

test("a policy that claims to tolerate one lost replica, but cannot, violates operations-end when a node is isolated", async () => {
  const faults = [{ kind: "partition", count: 1, shape: ["isolate-one"] }];
  const faultBudget = { summary: "any one replica", ownersLost: () => 1 };
  expect(await violatedBy(faults)).not.toContain("operations-end");
  expect(await violatedBy(faults, { faultBudget })).toContain("operations-end");
});

test.each([
  ["was cut off while the cluster started", 1],
  ["has acknowledged writes before the cluster finished starting", 67],
])("a policy without replica repair stays linearizable when a node %s", async (_title, seed) => {
  const system = createCacheSystem([majority]);
  const plan = drawPlan("scenarios/protocol-races.yaml", { system, policy: majority.name, seed });
  const { violations, evidence } = await run(plan, { system });
  expect(violations.map(({ invariant }) => invariant)).not.toContain("linearizable");
  expect(evidence?.hits).toBeGreaterThan(10);
});
