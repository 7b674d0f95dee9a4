import { beforeAll, describe, expect, test } from "vitest";
import { recordedRun } from "../../../sim/engine/check/formats/recorded-run.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { outvotedFaults } from "../../../sim/engine/plan/clock-band.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Outcome } from "../../../sim/engine/run/outcome.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

describe("runs with relative TTLs and wall clock jumps", () => {
  const scenario = loadedScenario("clock-jump-relative");
  const plans = Array.from({ length: 4 }, (_, seed) =>
    drawPlan(scenario, {
      seed,
      system: cacheSystem,
      policy: "abd",
      invariants: invariants.map(({ name }) => name),
    }),
  );

  function onWalls({ kind }: Fault): boolean {
    return kind === "clock-offset" || kind === "clock-jump";
  }

  function underAbsolute(plan: Plan, clockSkewMs: number): Plan {
    return { ...plan, cluster: { ...plan.cluster, ttlMode: "absolute" }, clockSkewMs };
  }

  async function runAll(change: (plan: Plan) => Plan): Promise<readonly Outcome[]> {
    const outcomes: Outcome[] = [];
    for (const plan of plans) outcomes.push(await run(change(plan), { system: cacheSystem, invariants }));
    return outcomes;
  }

  let wrong: readonly Outcome[] = [];
  beforeAll(async () => {
    wrong = await runAll((plan) => plan);
  });

  function hitCount(outcomes: readonly Outcome[]): number {
    return outcomes.flatMap(({ record }) =>
      record.history.filter(({ kind, result, value }) => kind === "get" && result === "ok" && value !== null),
    ).length;
  }

  function broken(outcomes: readonly Outcome[]): ReadonlySet<string> {
    return new Set(outcomes.flatMap(({ violations }) => violations.map(({ invariant }) => invariant)));
  }

  test("give clients the same results with and without wall clock faults", async () => {
    expect(plans.flatMap(({ faults }) => faults).filter(onWalls).length).toBeGreaterThan(4);
    const right = await runAll((plan) => ({
      ...plan,
      faults: plan.faults.filter((fault) => !onWalls(fault)),
    }));
    expect(broken(wrong)).toEqual(new Set());
    for (const [index, { record }] of wrong.entries()) {
      expect(record.history).toEqual(right[index]?.record.history);
      expect(record.expiryAllowanceUs).toBe(right[index]?.record.expiryAllowanceUs);
    }
  });

  test("export their tolerance for early expiry as a clock skew bound for external checkers", () => {
    for (const { record } of wrong) {
      expect(recordedRun(record).clockSkewMs).toBe((record.expiryAllowanceUs ?? Number.NaN) / 2000);
    }
  });

  test("record no tolerance for late expiry under the naive policy, which uses only wall clocks", async () => {
    const [plan] = plans as [Plan];
    const { record } = await run({ ...plan, policy: "naive" }, { system: cacheSystem, invariants: [] });
    expect(record).not.toHaveProperty("expiryAllowanceUs");
  });

  test("with absolute TTLs and no declared skew fail only where a majority of the clocks is wrong", async () => {
    const trusting = await runAll((plan) => underAbsolute(plan, 0));
    const isOutvoted = plans.map((plan) => outvotedFaults({ ...plan, clockSkewMs: 0 }).length > 0);
    expect(broken(trusting.filter((_, index) => isOutvoted[index]))).toEqual(new Set());
    expect(broken(trusting.filter((_, index) => !isOutvoted[index]))).toContain("linearizable");
    expect(isOutvoted).toContain(true);
  });

  test("with absolute TTLs and the declared skew lose more than half of their hits", async () => {
    // A value that lives for two seconds has expired before it is written.
    const careful = await runAll((plan) => underAbsolute(plan, plan.clockSkewMs ?? 0));
    expect(broken(careful)).toEqual(new Set());
    expect(hitCount(careful)).toBeLessThan(hitCount(wrong) / 2);
  });
});
