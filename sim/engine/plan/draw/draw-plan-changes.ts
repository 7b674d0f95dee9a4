import type { Draw } from "../../kernel/draw.ts";
import { drawStep, type StepNames } from "../../world/faults/when.ts";
import { type Range, wholeMicros } from "../../world/quantities/quantity-text.ts";
import { fewestMembers } from "../../contract/members.ts";
import type { Plan, PlanChange } from "../../contract/plan.ts";
import type { Round } from "../../contract/workload.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * The fraction of membership changes that begin just before a burst of operations. A change often ends within
 * a few message delays, and its bugs show only in operations that overlap it.
 */
const AIMED_SHARE = 0.5;

/** Draws when the operator makes each of the scenario's changes, in their order. */
export function drawChanges(
  { changes, cluster, phases }: Scenario,
  rounds: readonly Round[],
  steps: StepNames,
  draw: Draw,
): NonNullable<Plan["changes"]> {
  const bursts = rounds.filter(({ isBurst }) => isBurst);
  const drawn: PlanChange[] = [];
  let lastMs = 0;
  for (const [index, { at, meanwhile, when, givesUp, ...change }] of changes.entries()) {
    const own = draw.at(index);
    const afterMs = meanwhile === undefined ? 0 : own.between("meanwhile", meanwhile.min, meanwhile.max);
    const atMs = meanwhile === undefined ? drawAtMs(at, bursts, own) : lastMs + afterMs;
    lastMs = Math.max(lastMs, wholeMicros(Math.min(atMs, phases.safetyMs)));
    const awaited = when === undefined ? null : drawStep(when, steps, own.at("when"));
    const repeated: PlanChange = {
      atMs: lastMs,
      ...(meanwhile !== undefined && { meanwhile: true }),
      ...(awaited !== null && { when: { ...awaited.step, withinMs: wholeMicros(awaited.waitsMs) } }),
      asks: own.pick("asks", cluster.machines),
      ...structuredClone(change),
    };
    if (givesUp === undefined || own.uniform("gives up") >= givesUp.share) drawn.push(repeated);
    else {
      const { min, max } = givesUp.after;
      const once = { ...repeated, givesUpMs: Math.max(1, Math.round(own.between("patience", min, max))) };
      // Do not let the operator abandon this change if later changes would then leave fewer members than the
      // replication factor.
      const fewest = fewestMembers({ cluster, changes: [...drawn, once, ...changes.slice(index + 1)] });
      drawn.push(fewest < cluster.replication ? repeated : once);
    }
  }
  return drawn;
}

function drawAtMs({ min, max }: Range, bursts: readonly Round[], draw: Draw): number {
  if (draw.uniform("aim") < AIMED_SHARE) {
    const targets = bursts.filter(({ startMs, lengthMs }) => startMs - lengthMs >= min && startMs <= max);
    if (targets.length > 0) {
      const { startMs, lengthMs } = draw.pick("burst", targets);
      return startMs - draw.between("before", 0, lengthMs);
    }
  }
  return draw.between("at", min, max);
}
