import { describe, expect, test } from "vitest";
import { parseStrategy } from "../../../sim/cli/routes/parameters.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { strategyProblem } from "../../../sim/engine/plan/strategy.ts";
import { namesOf } from "../../../sim/engine/registry/registry.ts";
import { toySystem } from "../../support/toy-system.ts";
import { toyScenario } from "../../campaign/search/toy-harness.ts";

const policy = toySystem.policies[0]?.name ?? "";
const planWith = (strategy: string, seed = 5) =>
  drawPlan({ ...toyScenario("one"), strategy }, { seed, policy, system: toySystem, invariants: [] });

describe("a search strategy", () => {
  test("is stored in the plan and changes nothing else in it", () => {
    const { strategy, ...rest } = planWith("pct:2");
    expect(strategy).toEqual({ kind: "pct", depth: 2 });
    expect(rest).toEqual(planWith("random"));
    expect("strategy" in planWith("random")).toBe(false);
  });

  test('named "portfolio" picks by seed among random scheduling and priority-based scheduling of depths 1 to 4', () => {
    const drawn = Array.from({ length: 60 }, (_, seed) => planWith("portfolio", seed).strategy?.depth ?? 0);
    expect(new Set(drawn)).toEqual(new Set([0, 1, 2, 3, 4]));
    expect(planWith("portfolio", 9)).toEqual(planWith("portfolio", 9));
  });

  test("is reproduced from the saved plan alone", async () => {
    const plan = planWith("pct:3");
    const names = namesOf({ systems: [toySystem], invariants: [] });
    const loaded = loadPlan(JSON.stringify(plan), "a.plan.json", names);
    if (!loaded.ok) throw new Error(loaded.problems.map(({ message }) => message).join());
    const options = { system: toySystem, invariants: [] };
    const first = await run(plan, options);
    const again = await run(loaded.value, options);
    expect(again.digest).toBe(first.digest);
    expect((await run(planWith("random"), options)).digest).not.toBe(first.digest);
  });

  test("with an unknown name is rejected with the valid names", () => {
    const expected = "random, pct, pct:1 to pct:100, portfolio, or guided";
    expect(strategyProblem("pct:0")).toMatchObject({ expected });
    expect(strategyProblem("portfoloi")).toEqual({ expected, suggestion: "portfolio" });
    expect(() => parseStrategy("portfoloi")).toThrow(
      `expected ${expected}, got "portfoloi"; did you mean "portfolio"?`,
    );
    expect(["random", "pct", "pct:7", "portfolio"].map(strategyProblem)).toEqual([null, null, null, null]);
  });
});
