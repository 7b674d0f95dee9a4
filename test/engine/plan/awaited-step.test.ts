import { describe, expect, test } from "vitest";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { planText } from "../../../sim/engine/plan/plan-text.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { known as names } from "./known-names.ts";

const steps = { sends: ["store", "vote"], receives: ["store", "vote"], reaches: ["caught-up"] };
const known = { ...names, steps };
const { name, workload } = plainCache;
const system = { name, workload, messages: steps.sends, states: steps.reaches };

function faultsOf(spec: object, drawn = system): Fault[] {
  const faults = [{ kind: "crash", count: 2, lasts: "100ms..300ms", ...spec }];
  const scenario = scenarioSchema.parse({ name: "x", story: "y", swarm: false, faults });
  return Array.from({ length: 50 }, (_, seed) => {
    const plan = drawPlan(scenario, { seed, system: drawn, policy: "abd", invariants: ["linearizable"] });
    expect(checkPlan(plan, known)).toEqual([]);
    return plan.faults;
  }).flat();
}

describe("for a fault that waits for a message or state, the plan generator picks", () => {
  test("the machine, the triggering message or state, which occurrence of it, and the duration, within the given ranges", () => {
    const faults = faultsOf({ when: { sends: "any", reaches: "any", number: "2..4", within: "1s..2s" } });
    const drawn = new Set(faults.map(({ when }) => String(when?.sends ?? when?.reaches)));
    expect([...drawn].sort()).toEqual(["caught-up", "store", "vote"]);
    for (const fault of faults) {
      const { when, startMs, endMs } = fault;
      expect(when).toMatchObject({ machine: "machine" in fault ? fault.machine : "" });
      expect(when?.number).toSatisfy((number: number) => number >= 2 && number <= 4);
      expect(when?.lastsMs).toSatisfy((ms: number) => ms >= 100 && ms <= 300);
      expect(endMs - startMs).toBeGreaterThanOrEqual(1000 + (when?.lastsMs ?? 0));
    }
  });

  test("either end of the faulty link as the machine whose message triggers it", () => {
    const faults = faultsOf({ kind: "loss", share: 1, from: "n1", to: "n2", when: { sends: "store" } });
    expect(new Set(faults.map(({ when }) => when?.machine))).toEqual(new Set(["n1", "n2"]));
  });

  test("a single trigger that matches several message kinds", () => {
    const [fault] = faultsOf({ when: { sends: ["vote", "store", "policy-reply"] } });
    expect(fault?.when?.sends).toEqual(["store", "vote"]);
  });

  test("a fixed time instead, if the system has no named messages", () => {
    const faults = faultsOf({ when: { sends: "store" } }, { ...system, messages: [], states: [] });
    for (const { when, startMs, endMs } of faults) {
      expect(when).toBeUndefined();
      expect(endMs - startMs).toBeLessThanOrEqual(300.001);
    }
  });
});

const HEAD = "name: x\nstory: y\nbudget: { clockSkew: 50ms }\nfaults:\n";

test.each([
  ["crash, when: {}", "when: names no step: expected sends, receives, reaches, such as sends: store"],
  [
    "crash, when: { sends: stor }",
    'when.sends: expected one of the messages store or vote, got "stor"; did you mean "store"?',
  ],
  [
    "crash, when: { reaches: [caught-up, led] }",
    'when.reaches[1]: expected one of the probes and states caught-up, got "led"',
  ],
  [
    "crash, when: { recieves: store }",
    'when.recieves: unknown key: expected sends, receives, reaches, number or within; did you mean "receives"?',
  ],
  ["crash, when: { sends: store, number: 0 }", "when.number: expected at least 1, got 0"],
  [
    "crash, lasts: 2s, when: { sends: store, within: 9s }",
    "when.within: expected at most 8s, got 9s: the wait and the fault must both fit into 10s, and the fault lasts up to 2s",
  ],
  [
    "clock-jump, when: { sends: store }",
    "when: a clock-jump cannot wait for a step, since what it does depends on its times: take this out",
  ],
  [
    "partition, period: 1s, when: { sends: store }",
    "when: a partition that comes and goes cannot wait for a step: take the period out, or `when`",
  ],
])("a fault with an invalid `when` trigger is rejected with its line: %s", (fault, problem) => {
  const loaded = loadScenario(`${HEAD}  - { kind: ${fault} }\n`, "s.yaml", known);
  const problems = loaded.ok ? [] : loaded.problems.map(renderProblem);
  expect(problems).toHaveLength(1);
  expect(problems[0]).toMatch(/^s\.yaml:5:\d+ /);
  expect(problems[0]).toContain(`faults[0].${problem}`);
});

test.each([
  [
    { sends: ["store"], receives: ["store"] },
    "when: has sends and receives: a fault waits for one step, so keep one",
  ],
  [{}, "when: names no step: expected sends, receives, reaches, such as sends: store"],
  [
    { sends: ["stor"] },
    'when.sends: expected one of the messages store or vote, got "stor"; did you mean "store"?',
  ],
  [{ sends: ["store"], machine: "n9" }, "when.machine: expected one of the machines n1, n2 or n3, got"],
  [{ sends: ["store"], lastsMs: 1.23456 }, "when.lastsMs: expected whole microseconds"],
])("a plan with the fault trigger %j is rejected", (step, problem) => {
  const when = { machine: "n1", number: 1, lastsMs: 100, ...step };
  const plan = cachePlan({ faults: [{ kind: "crash", machine: "n1", startMs: 100, endMs: 900, when }] });
  const loaded = loadPlan(planText(plan), "p.json", known);
  const problems = loaded.ok ? [] : loaded.problems.map(renderProblem);
  expect(problems).toHaveLength(1);
  expect(problems[0]).toContain(`faults[0].${problem}`);
});
