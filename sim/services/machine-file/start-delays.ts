import { hasRule, type Plan } from "../../engine/contract/plan.ts";
import { createDraw } from "../../engine/kernel/draw.ts";

/**
 * The delay between the starts of two programs. The minimum ensures that `Date.now()` differs, even if the
 * clocks drift.
 */
const GAP_US = { min: 2000, max: 6000 };

/**
 * Draws how long each program takes to start, in microseconds. Real processes practically never start in the
 * same millisecond, and an election that prefers the oldest process relies on that. The first program starts
 * at once.
 */
export function drawStartDelays(plan: Plan, programs: readonly string[]): ReadonlyMap<string, number> {
  const delays = new Map<string, number>();
  if (!hasRule(plan, "staggered-starts")) return delays;
  const draw = createDraw(plan.seed).at("starts");
  let delayUs = 0;
  for (const name of draw.shuffle("order", programs)) {
    delays.set(name, delayUs);
    delayUs += draw.at(name).int("gap", GAP_US.min, GAP_US.max);
  }
  return delays;
}
