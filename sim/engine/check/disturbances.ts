import type { Plan } from "../contract/plan.ts";
import type { TimeSpan } from "../kernel/time-span.ts";
import { steadyLoss } from "../run/loss-budget.ts";
import { faultKind } from "../world/faults/index.ts";

export interface Disturbance extends TimeSpan {
  /** The machines that it keeps from their work. Null if it may be any. */
  readonly machines: readonly string[] | null;
}

/**
 * If a machine falls silent while machines without any memory start, the others may have to wait for it: they cannot know
 * whether it remembers something.
 */
const START_MS = 1000;

/** These only keep messages from being handled. Other faults may leave data to copy, a journal to read or a clock that is wrong. */
const TRANSIENT: ReadonlySet<string> = new Set([
  "partition",
  "rolling-partition",
  "clog",
  "swizzle-clog",
  "loss",
  "pause",
]);

/**
 * When something may keep the system from its work: a fault, and the time that the plan allows for recovering from it.
 * A change of members does not. The spans are in no order, and may touch.
 *
 * @param boundMs the subject's own bound. It takes the place of the plan's after a fault that leaves nothing to repair, not even a connection
 */
export function disturbancesOf(plan: Plan, boundMs = Infinity): readonly Disturbance[] {
  const { cluster, faults, network, phases, releases } = plan;
  const recoveryMs = phases.settleMs - phases.healMs;
  const isNarrow = [network, network.crossZone, ...(network.links ?? [])].some(
    (settings) => settings?.bytesPerSecond !== undefined,
  );
  if (steadyLoss(plan) > 0 || isNarrow || releases !== undefined) return [span(0, Infinity, null)];
  const overMs = (fault: Plan["faults"][number]): number =>
    TRANSIENT.has(fault.kind) && cluster.transport !== "connections"
      ? fault.endMs + Math.min(boundMs, recoveryMs)
      : recoveredMs(fault, plan);
  /** A start that a fault has interrupted ends only when all machines can reach each other. */
  function startedMs(early: Plan["faults"][number]): number {
    let untilMs = overMs(early);
    for (const other of faults.toSorted((a, b) => a.startMs - b.startMs)) {
      if (other.startMs < untilMs) untilMs = Math.max(untilMs, overMs(other));
    }
    return untilMs;
  }
  const untilOf = (fault: Plan["faults"][number]): number =>
    fault.startMs < START_MS ? startedMs(fault) : overMs(fault);
  return [
    // Machines may have to find each other first.
    ...(cluster.discovery === true ? [span(0, recoveryMs, null)] : []),
    ...faults.map((fault) => span(fault.startMs, untilOf(fault), hinderedBy(fault))),
  ];
}

/** A machine that has lost its memory needs what others remember, and recovers only when it can reach them. */
function recoveredMs(fault: Plan["faults"][number], { cluster, faults, phases }: Plan): number {
  const recoveryMs = phases.settleMs - phases.healMs;
  let untilMs = fault.endMs + recoveryMs;
  const { durability = "memory" } = cluster;
  const forgotten = faultKind(fault.kind)?.forgets(fault, { ...cluster, durability }) ?? [];
  if (forgotten.length === 0) return untilMs;
  for (const other of [...faults].sort((a, b) => a.startMs - b.startMs)) {
    if (other.startMs < untilMs) untilMs = Math.max(untilMs, other.endMs + recoveryMs);
  }
  return untilMs;
}

function hinderedBy(fault: Plan["faults"][number]): readonly string[] | null {
  if (fault.startMs < START_MS) return null;
  const kind = faultKind(fault.kind);
  const machines = kind?.hinders?.(fault) ?? kind?.machines(fault) ?? [];
  return machines.length === 0 ? null : machines;
}

export function span(fromMs: number, untilMs: number, machines: Disturbance["machines"]): Disturbance {
  return { fromUs: Math.round(fromMs * 1000), untilUs: Math.round(untilMs * 1000), machines };
}
