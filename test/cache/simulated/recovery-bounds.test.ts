import { expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { abd } from "../../../src/policies/abd.ts";
import { quorum } from "../../../src/policies/quorum.ts";
import { policies, type Policy } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const liveness = invariants.filter(({ name }) => name === "operations-end");

async function outcomeOf(plan: Plan, policy: Policy) {
  const { violations, record } = await run(plan, {
    system: createCacheSystem([policy]),
    invariants: liveness,
  });
  return {
    problems: violations.map(({ summary }) => summary),
    failed: record.history.filter(({ result }) => result !== "ok").length,
  };
}

test("each policy with guarantees declares a maximum recovery time", () => {
  const silent = policies.filter(
    ({ promises, faultBudget }) => promises.length > 0 && !("recoveryMs" in faultBudget),
  );
  expect(silent.map(({ name }) => name)).toEqual([]);
});

const cut = cachePlan({
  policy: "abd",
  faults: [
    {
      kind: "partition",
      shape: "isolate-one",
      left: ["n1"],
      right: ["n2", "n3"],
      startMs: 1500,
      endMs: 2500,
    },
  ],
  network: { ...cachePlan().network, loss: 0.0001 },
  progress: { limitMs: 20_000, keepMs: 100 },
});

test("a policy that claims to tolerate a lost replica is flagged if it makes no progress without it", async () => {
  const needsAll: Policy = {
    ...quorum,
    parameters: (quorum.parameters ?? []).map((each) =>
      each.name === "write" ? { ...each, usualFor: (replication: number) => replication } : each,
    ),
    faultBudget: { ...quorum.faultBudget, ownersLost: () => 1 },
  };
  const plan = { ...cut, policy: "quorum" };
  expect(await outcomeOf(plan, quorum)).toEqual({ problems: [], failed: 0 });
  expect((await outcomeOf(plan, needsAll)).problems).toEqual([
    expect.stringMatching(/^n2 .* in a healed quorum/),
    expect.stringMatching(/^n3 .* in a healed quorum/),
  ]);
});

test("operations that time out on a slow disk are not a progress violation", async () => {
  const cluster = { ...cut.cluster, durability: "journal" } as const;
  const slow: Plan = { ...cut, cluster, deadlineMs: 100, disk: { sync: { kind: "constant", ms: 300 } } };
  const { problems, failed } = await outcomeOf(slow, abd);
  expect(problems).toEqual([]);
  expect(failed).toBeGreaterThan(0);
});
