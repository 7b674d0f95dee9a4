import { expect, test } from "vitest";
import { drawPlan } from "../../../sim/cli/entries/index.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { kindOfFault } from "../../../sim/engine/world/faults/index.ts";
import { defined } from "../../support/defined.ts";
import { known } from "./known-names.ts";

const rollout = (down: string, enforced: boolean) =>
  loadScenario(
    `name: x\nstory: y\ncluster: { machines: 3 }\nbudget: { enforced: ${enforced} }\n` +
      `faults: [{ kind: rolling-restart, at: 3s, lasts: 3s, down: ${down} }]\n`,
    "s.yaml",
    known,
  );

test.each([
  ["500ms", ["3000..3500", "4000..4500", "5000..5500"]],
  ["2s", ["3000..5000", "3500..5500", "4000..6000"]],
])(
  "a fast rolling restart with a downtime of %s is accepted only if the limit on simultaneous faults is off",
  (down, expected) => {
    expect(rollout(down, true).ok).toBe(false);
    const plan = drawPlan(rollout(down, false), { policy: "abd", seed: 1 });
    const fault = defined(plan.faults[0]);
    const outages = kindOfFault(fault).outages(fault, {
      machines: plan.cluster.machines,
      durability: "memory",
    });
    expect(outages.map(({ startMs, endMs }) => `${startMs}..${endMs}`)).toEqual(expected);
    expect(plan.overBudget).toEqual({ forgettingFromMs: 3000 });
    expect(loadPlan(JSON.stringify({ ...plan, invariants: [] }), "p.json", known)).toMatchObject({
      ok: true,
    });
  },
);

test("a rolling restart that is shorter than one outage is rejected even without an enforced budget", () => {
  expect(rollout("4s", false).ok).toBe(false);
});
