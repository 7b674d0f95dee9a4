import { expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { abd } from "../../../src/policies/abd.ts";
import { multiPaxos } from "../../../src/policies/multi-paxos.ts";
import { policies, type Policy } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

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

const LATE = [expect.stringContaining("while nothing was wrong")];

test("each policy that gives guarantees states its bound on recovery", () => {
  const silent = policies.filter(
    ({ promises, faultBudget }) => promises.length > 0 && !("recoveryMs" in faultBudget),
  );
  expect(silent.map(({ name }) => name)).toEqual([]);
});

const drain = drawPlan(loadedScenario("swept-in-steps"), {
  seed: 406,
  system: createCacheSystem([multiPaxos]),
  policy: "multi-paxos(reads=lease)",
  invariants: ["operations-end"],
});

test("operations may give up during a change of members, if the leases outlast a short grace period", async () => {
  expect(await outcomeOf(drain, multiPaxos)).toEqual({ problems: [], failed: 3 });
});

test("a policy that waits for leases longer than it states is caught", async () => {
  const plan = { ...drain, timing: { ...drain.timing, graceMs: 4000 } };
  const slow: Policy = {
    ...multiPaxos,
    create: (kit) => multiPaxos.create({ ...kit, parameters: { ...kit.parameters, leaseMs: 1200 } }),
  };
  expect((await outcomeOf(plan, multiPaxos)).problems).toEqual([]);
  expect((await outcomeOf(plan, slow)).problems).toEqual(expect.arrayContaining(LATE));
});

test("a policy that recovers from a partition later than it states is caught, though the plan allows that time", async () => {
  const plan = cachePlan({
    policy: "abd",
    operations: [{ id: "c1#1", client: "c1", atMs: 3000, f: "get", key: "k" }],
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
    phases: { healMs: 5000, settleMs: 10_000, endMs: 11_000 },
  });
  const sulking: Policy = {
    ...abd,
    create(kit) {
      const node = abd.create(kit);
      return {
        ...node,
        answer: (from, request) => (kit.clock.now().monoMs < 4500 ? null : node.answer(from, request)),
      };
    },
  };
  const { recoveryMs: _, ...withoutBound } = abd.faultBudget;
  expect((await outcomeOf(plan, abd)).problems).toEqual([]);
  expect((await outcomeOf(plan, sulking)).problems).toEqual(LATE);
  expect(await outcomeOf(plan, { ...sulking, faultBudget: withoutBound })).toEqual({
    problems: [],
    failed: 1,
  });
});
