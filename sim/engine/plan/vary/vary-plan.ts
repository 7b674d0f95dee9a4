import type { Plan } from "../../contract/plan.ts";
import { createDraw } from "../../kernel/draw.ts";
import { withinLimits } from "../draw/draw-plan-faults.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { type Source, VARIATIONS } from "./variations.ts";
import { FIRST_COUNT, partsOf } from "./varied-seed.ts";

/**
 * Draws the plan of a seed that may stand for a variation: see `varied-seed.ts`. What is new in a variation comes from
 * another plan of the same world, and stays within the fault budget.
 *
 * @param world the scenario, with the sizes that the first seed has drawn for it
 * @param drawIn draws plans that differ only in their operations and faults
 */
export function drawVaried(
  world: Scenario,
  seed: number,
  drawIn: (world: Scenario, actionSeed: number) => Plan,
): Plan {
  const { first, variations } = partsOf(seed);
  let plan = drawIn(world, first);
  let draw = createDraw(first).at("variation");
  for (const [place, number] of variations.entries()) {
    draw = draw.at(number);
    const otherSeed = draw.int("other", 0, FIRST_COUNT - 1);
    const clients = world.workload.clients + place + 1;
    plan = vary(plan, world, {
      draw,
      other: () => drawIn(world, otherSeed),
      crowded: () => drawIn({ ...world, workload: { ...world.workload, clients } }, otherSeed),
    });
  }
  return { ...plan, seed };
}

function vary(plan: Plan, world: Scenario, source: Source): Plan {
  const varied = source.draw.pick("kind", Object.values(VARIATIONS))(plan, source);
  const faults = (varied.faults ?? plan.faults).toSorted((a, b) => a.startMs - b.startMs);
  return { ...plan, ...varied, faults: withinLimits(faults, world, plan.forgettingMax !== undefined) };
}
