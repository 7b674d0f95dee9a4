import type { Operation } from "../contract/history.ts";
import type { RunRecord } from "../contract/invariant.ts";
import { movesMachines } from "../contract/members.ts";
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

/**
 * When something may keep the system from its work: a fault, and the time that the plan allows for recovering from it.
 * A change of members does not. The spans are in no order, and may touch.
 */
export function disturbancesOf(plan: Plan): readonly Disturbance[] {
  const { cluster, faults, network, phases, releases } = plan;
  const recoveryMs = phases.settleMs - phases.healMs;
  const isNarrow = [network, network.crossZone, ...(network.links ?? [])].some(
    (settings) => settings?.bytesPerSecond !== undefined,
  );
  if (steadyLoss(plan) > 0 || isNarrow || releases !== undefined) return [span(0, Infinity, null)];
  return [
    // Machines may have to find each other first.
    ...(cluster.discovery === true ? [span(0, recoveryMs, null)] : []),
    ...faults.map((fault) => span(fault.startMs, recoveredMs(fault, plan), hinderedBy(fault))),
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

/** Whether an operation met no disturbance, or only of replicas that the subject can do without. */
export function isServed(
  { key, machine, callUs, returnUs, deadlineUs }: Operation,
  disturbances: readonly Disturbance[],
  { plan, owners, ownersLost = 0, failoverMs = 0 }: RunRecord,
): boolean {
  if (ownersLost === 0 && meetsLostMember(plan, callUs, returnUs)) return false;
  const hindered = new Set<string>();
  for (const { fromUs, untilUs, machines } of disturbances) {
    if (untilUs <= callUs || fromUs > returnUs) continue;
    if (machines === null || machines.includes(machine)) return false;
    for (const each of machines) hindered.add(each);
  }
  // A server may need other keys as well, and a key has other replicas before a change of members.
  const needed = plan.protocol === undefined && plan.changes === undefined ? owners(key) : null;
  const lost = needed?.filter((replica) => hindered.has(replica)).length ?? hindered.size;
  return lost <= (deadlineUs - callUs < 1000 * failoverMs ? 0 : ownersLost);
}

/** Where machines come and go, a removed one crashes first. A subject that can spare no replica has to recover from that. */
function meetsLostMember(plan: Plan, callUs: number, returnUs: number): boolean {
  const { changes = [], phases } = plan;
  return (
    movesMachines(plan) &&
    changes.some(({ remove = [], atMs }) => {
      const { fromUs, untilUs } = span(atMs, atMs + phases.settleMs - phases.healMs, remove);
      return remove.length > 0 && fromUs <= returnUs && callUs < untilUs;
    })
  );
}

/**
 * Whether an operation had the key for itself for half of its time or more. Those who change a key at once may have to
 * wait for each other.
 */
export function isUncontended(
  { id, key, callUs, returnUs, deadlineUs }: Operation,
  { history }: RunRecord,
): boolean {
  const wantedUs = (deadlineUs - callUs) / 2;
  let freeFromUs = callUs;
  for (const other of history) {
    if (other.key !== key || other.id === id || other.result !== "ok" || other.returnUs <= freeFromUs)
      continue;
    if (Math.min(other.callUs, returnUs) - freeFromUs >= wantedUs) return true;
    freeFromUs = other.returnUs;
  }
  return returnUs - freeFromUs >= wantedUs;
}

function span(fromMs: number, untilMs: number, machines: Disturbance["machines"]): Disturbance {
  return { fromUs: Math.round(fromMs * 1000), untilUs: Math.round(untilMs * 1000), machines };
}
