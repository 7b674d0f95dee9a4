import { expect, test } from "vitest";
import { planSchema } from "../../../sim/engine/contract/plan.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { valueOf } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { known } from "./known-names.ts";

const load = (text: string) => valueOf(loadScenario(`name: x\nstory: y\n${text}`, "s.yaml", known));

test.each([
  ["application: { reads: getOrLoad }", /:3:.*needs an origin/],
  ["origin: {}\napplication: { ttl: 1s, stale: 1s }", /only applies to getOrLoad/],
  ["origin: {}\napplication: { reads: getOrLoad, stale: 1s }", /add application.ttl/],
  ["faults: [{ kind: slow-origin }]", /slow-origin needs an origin/],
  ["origin: { concurrency: 0 }", /origin.concurrency: expected/],
  ["origin: { serviceTime: 10 }", /origin.serviceTime: .*unit/],
  ["origin: { serviceTime: { kind: exponential, maen: 1ms } }", /did you mean "mean"/],
  [
    "origin: { serviceTime: { kind: uniform, min: 2ms, max: 1ms } }",
    /serviceTime.max: expected at least min/,
  ],
  ["origin: {}\napplication: { warm: 4 }", /at most the 3 keys/],
  ["origin: {}\napplication: { warm: all }", /application.warm: expected true/],
  ["origin: {}\napplication: { timeout: 0s }", /at least 1ms/],
  ["origin: {}\nworkload: { mix: { getOrLoad: 1 } }", /reads: getOrLoad/],
  ["origin: {}\nworkload: { ttl: { lasts: 1s } }", /use application.ttl/],
  ["origin: {}\nmeasure: false", /always a measurement/],
])("invalid origin or application settings are rejected with the reason: %j", (text, message) => {
  expect(() => load(text)).toThrow(message);
});

test("a plan with an origin can be loaded, and leaves time for the last request's retries", () => {
  const scenario = load(
    "origin: {}\nworkload: { mix: { get: 1 } }\napplication: { warm: 2, timeout: 3s, retries: { count: 2, backoff: 1s } }",
  );
  const plan = drawPlan(scenario, { seed: 1, system: plainCache, policy: "abd", invariants: [] });
  expect(checkPlan(planSchema.parse(JSON.parse(JSON.stringify(plan))), known)).toEqual([]);
  expect(plan.application?.warm).toEqual({ keys: ["k1", "k2"], untilMs: 1000 });
  expect(plan.phases.settleMs).toBeGreaterThan(12_500 + 3 * 3000 + 1000 + 2000);
});
