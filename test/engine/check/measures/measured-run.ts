import { cacheSystem } from "../../../../sim/cache/cache.ts";
import { invariants } from "../../../../sim/cache/invariants/index.ts";
import { withCompanionRuns } from "../../../../sim/engine/check/measures/companion-runs.ts";
import { measureByName } from "../../../../sim/engine/check/measures/index.ts";
import { estimate, type Measure } from "../../../../sim/engine/check/measures/measure.ts";
import type { Plan } from "../../../../sim/engine/contract/plan.ts";
import { drawPlan, type PlanChoice } from "../../../../sim/engine/plan/draw/draw-plan.ts";
import { type Scenario, scenarioSchema } from "../../../../sim/engine/plan/scenario/scenario.ts";
import type { Outcome } from "../../../../sim/engine/run/outcome.ts";
import { run } from "../../../../sim/engine/run/run.ts";

/** By default, a message takes 5 ms, and arrivals with a rate last from 1 s to 11 s. */
export function scenarioWith(fields: object): Scenario {
  return scenarioSchema.parse({
    name: "measured",
    story: "A measurement.",
    swarm: false,
    detours: { share: 0 },
    network: { latency: { kind: "constant", delay: "5ms" } },
    phases: { safety: "9s", settle: "4s" },
    ...fields,
  });
}

export function planWith(policy: string, fields: object, onDropped?: PlanChoice["onDropped"]): Plan {
  return drawPlan(scenarioWith(fields), { seed: 1, system: cacheSystem, policy, invariants: [], onDropped });
}

export function runChecked(plan: Plan): Promise<Outcome> {
  return run(plan, { system: cacheSystem, invariants });
}

/** Runs a plan, and returns a function that takes a measure of that run. */
export async function measuring(plan: Plan): Promise<(name: string) => Promise<number | null>> {
  const options = { system: cacheSystem, invariants: [] };
  const outcome = await run({ ...plan, monitors: "basic" }, options);
  return async (name) => {
    const measure = measureByName(name) as Measure;
    return estimate(measure, [measure.figure(await withCompanionRuns(outcome, [measure], options))]);
  };
}

export function crash(among: string, fromS: number, untilS: number): object {
  return {
    kind: "crash",
    among,
    count: 1,
    lasts: `${Math.round(1000 * (untilS - fromS))}ms`,
    between: `${fromS}s..${untilS}s`,
  };
}
