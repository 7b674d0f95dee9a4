import { expect, test } from "vitest";
import { cacheSystem } from "../../../../sim/cache/cache.ts";
import { invariants } from "../../../../sim/cache/invariants/index.ts";
import { planSchema } from "../../../../sim/engine/contract/plan.ts";
import { checkPlan } from "../../../../sim/engine/plan/load/load-plan-check.ts";
import { checkScenario } from "../../../../sim/engine/plan/scenario/scenario-check.ts";
import { namesOf } from "../../../../sim/engine/registry/registry.ts";
import { judge } from "../../../../sim/engine/run/judge.ts";
import { history, record } from "../history-builder.ts";
import { crash, planWith, scenarioWith } from "./measured-run.ts";

const known = namesOf({ systems: [cacheSystem], invariants });
const faults = [crash("n1", 3, 8), crash("n2", 4, 8), crash("n1", 5, 6)];

test.each([1500, "1500", "1500/s", "1.5k/s", "1500 ops/s"])("a rate can be written as %j", (rate) => {
  expect(scenarioWith({ workload: { rate } }).workload.rate).toEqual({
    perSecond: 1500,
    arrivals: "poisson",
  });
});

test.each([0, -1, "5ms", "fast"])("the rate %j is rejected", (rate) => {
  expect(() => scenarioWith({ workload: { rate } })).toThrow("operations per second");
});

test.each([
  [{ workload: { rate: 10, think: "1ms" } }, "rate and think"],
  [{ workload: { rate: "900k/s" } }, "lower the rate"],
  [{ workload: { from: "mars" } }, "mars"],
  [{ measure: true, cluster: { leader: "mars" } }, "mars"],
])("the scenario fields %j are rejected for an invalid rate or an unknown location", (fields, message) => {
  expect(checkScenario(scenarioWith(fields), known)).toMatchObject([
    { message: expect.stringContaining(message) },
  ]);
});

test("workload bursts default to 30%, but to 0 in scenarios that measure performance", () => {
  const kinds = [
    {},
    { measure: true },
    { expect: ["availability > 0"] },
    { measure: true, workload: { bursts: "10%" } },
  ];
  expect(kinds.map((fields) => scenarioWith(fields).workload.bursts)).toEqual([0.3, 0, 0, 0.1]);
});

test.each([
  [{ expect: ["availability > 0"] }, ["budget.forgetting", "already-down"], undefined],
  [{ measure: true, cluster: { leader: "n2" } }, ["already-down"], { forgettingFromMs: 4000 }],
  [{ budget: { enforced: false } }, ["already-down"], { forgettingFromMs: 4000 }],
])(
  "a scenario with %j generates a valid test plan, skipping faults only for the reasons %j",
  (fields, reasons, overBudget) => {
    const dropped: string[] = [];
    const plan = planWith("abd", { faults, ...fields }, ({ reason }) => void dropped.push(reason));
    expect([dropped, plan.overBudget]).toEqual([reasons, overBudget]);
    expect(checkPlan(planSchema.parse(plan), known)).toEqual([]);
  },
);

test("exceeding the fault budget excuses a later lost value, but not an earlier one or a read of a value never written", () => {
  const endings = (name: string, read: string): unknown[] => {
    const made = record(history("c1 set a 0..10", read));
    const plan = { ...made.plan, overBudget: { forgettingFromMs: 100 } };
    const abd = cacheSystem.policies.find((policy) => policy.name === "abd");
    return judge(
      { ...made, plan },
      invariants.filter((each) => each.name === name),
      abd,
    ).map(({ endedBy }) => endedBy ?? "failure");
  };
  expect(endings("linearizable", "c2 get - 120..130")).toEqual(["fault-budget"]);
  expect(endings("linearizable", "c2 get - 20..30")).toEqual(["failure"]);
  expect(endings("no-thin-air", "c2 get z 120..130")).toEqual(["failure"]);
});
