import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { System } from "../../engine/contract/system.ts";
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { quietPlan } from "./quiet-plan.ts";

interface Reads {
  readonly perSecond: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly keyOf: (draw: Draw, index: number) => string;
}

/** A settling time that is longer than any timeout in these plans. */
const SETTLE_MS = 20_000;

/** Builds a plan in which reads arrive as a Poisson process at one cache node in front of an origin. */
export function originPlan(
  system: System,
  { perSecond, fromMs, untilMs, keyOf }: Reads,
  changes: Partial<Plan> & Required<Pick<Plan, "seed" | "origin" | "application">>,
): Plan {
  const arrivals = createDraw(changes.seed).at("arrivals");
  const operations: PlanOperation[] = [];
  for (let index = 0, atMs = fromMs; ; index++) {
    const draw = arrivals.at(index);
    atMs -= (1000 * Math.log(1 - draw.uniform("gap"))) / perSecond;
    if (atMs >= untilMs) break;
    const key = keyOf(draw, index);
    operations.push({ id: `c#${index}`, client: "c", atMs: wholeMicros(atMs), f: "get", key });
  }
  return quietPlan(system, {
    policy: "abd",
    cluster: { machines: ["n1"], replication: 1 },
    measurement: "open-loop",
    measuredFromMs: fromMs,
    monitors: "basic",
    deadlineMs: 1000,
    operations,
    phases: { healMs: untilMs, settleMs: untilMs + SETTLE_MS, endMs: untilMs + SETTLE_MS },
    ...changes,
  });
}
