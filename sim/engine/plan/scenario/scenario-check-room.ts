import type { FaultWindow } from "../../world/faults/fault-kind.ts";
import { type AnyFaultKind, outagesOf } from "../../world/faults/index.ts";
import { durationText } from "../../world/quantities/quantity-text.ts";
import type { FaultSpec } from "./scenario-faults.ts";
import type { Scenario } from "./scenario.ts";

/** A fault drawn from the entry, for one of its machines. */
interface Sample {
  readonly kind: AnyFaultKind;
  readonly fault: FaultWindow;
  readonly targetCount: number;
}

/**
 * Says why a fault cannot happen as often as the smallest `count` of its entry, however it is drawn: a
 * machine that is down cannot go down again. Null if there is enough time. Kinds that keep a machine down
 * only for a part of their time are not checked.
 */
export function roomProblem(
  { cluster, phases }: Scenario,
  { count, lasts, between }: FaultSpec,
  { kind, fault, targetCount }: Sample,
): string | null {
  const outages = outagesOf(kind, fault, cluster);
  const isThroughout = outages.every(
    ({ startMs, endMs }) => startMs === fault.startMs && endMs === fault.endMs,
  );
  if (outages.length === 0 || !isThroughout || lasts.min === 0) return null;
  const windowMs = between === undefined ? phases.safetyMs : between.max - between.min;
  const most = Math.floor(targetCount / outages.length) * Math.floor(windowMs / lasts.min);
  return count.min <= most
    ? null
    : `expected at most ${most}, got ${count.min}: each takes at least ${durationText(lasts.min)} of ` +
        `${durationText(windowMs)}, and a machine goes down once at a time`;
}
