/**
 * Decides which of a scenario's faults may move to a script's calls, and whether the fault budget allows one
 * at its new time.
 */
import { faultyClusterOf, type Plan } from "../../engine/contract/plan.ts";
import { withinLimits } from "../../engine/plan/draw/draw-plan-faults.ts";
import type { FaultSpec } from "../../engine/plan/scenario/scenario-faults.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { Simulation } from "../../engine/run/simulation.ts";
import { type Fault, kindOfFault } from "../../engine/world/faults/index.ts";
import { withLeader } from "../../engine/world/faults/leader-faults.ts";
import { ANYWHERE } from "../../engine/world/network/places.ts";
import { type Range, wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { waitsForStep } from "../report/run/fault-times.ts";

/**
 * How long a past fault still counts towards the limits on faults, after the time that machines get to
 * recover from it. Older faults are ignored because the check takes quadratic time.
 */
const RECENT_MS = 60_000;

const downBy = (fault: Fault, plan: Plan): string[] =>
  kindOfFault(fault)
    .outages(fault, faultyClusterOf(plan))
    .map(({ machine }) => machine);

/**
 * Returns the period in which the user wants a fault to begin. A built-in scenario's `between` is ignored,
 * since it only fits that scenario's own workload.
 */
export function userTimesOf({ at, between }: FaultSpec, { isShipped }: Scenario): Range | undefined {
  return at ?? (isShipped === true ? undefined : between);
}

export function isTimedByUser(fault: Fault, scenario: Scenario): boolean {
  return scenario.faults.some((spec) => {
    const range = spec.kind === fault.kind ? userTimesOf(spec, scenario) : undefined;
    return range !== undefined && range.min <= fault.startMs && fault.startMs <= range.max;
  });
}

/**
 * Whether a fault may be moved to a call. It may not if the user chose its time, or if other parts of the
 * plan depend on that time.
 */
export function isMovable(fault: Fault, plan: Plan, scenario: Scenario): boolean {
  const definition = kindOfFault(fault);
  if (waitsForStep(fault) || definition.scope === "clock" || definition.needsDiscovery === true) return false;
  // Do not reschedule a fault that takes machines down if the plan has `aimed` faults, which time their
  // crashes to avoid the planned downtimes.
  if (downBy(fault, plan).length > 0 && plan.faults.some(({ kind }) => kind === "aimed")) return false;
  return !isTimedByUser(fault, scenario);
}

export function startingAt(fault: Fault, startMs: number): Fault {
  const shifted = <Span extends { startMs: number; endMs: number }>(span: Span): Span => ({
    ...span,
    startMs: wholeMicros(span.startMs - fault.startMs + startMs),
    endMs: wholeMicros(span.endMs - fault.startMs + startMs),
  });
  return shifted(fault.kind === "swizzle-clog" ? { ...fault, clogs: fault.clogs.map(shifted) } : fault);
}

/** The machines that suffer from a fault. In a partition, these are the smaller side. */
function victimsOf(fault: Fault): readonly string[] {
  if (fault.kind !== "partition") return kindOfFault(fault).machines(fault);
  return fault.right.length > 0 && fault.right.length < fault.left.length ? fault.right : fault.left;
}

/**
 * Makes the fault hit `machine` instead of its planned machine, unless the scenario says where faults of this
 * kind happen.
 */
export function redirected(fault: Fault, machine: string, { faults }: Scenario): Fault {
  const [placeholder] = victimsOf(fault);
  const isPlaced =
    (fault.kind === "partition" && fault.shape === "zone-outage") ||
    faults.some(
      ({ kind, among, from, to, sides }) =>
        kind === fault.kind &&
        [among, from, to, sides].flat(2).some((place) => place !== undefined && place !== ANYWHERE),
    );
  return isPlaced || placeholder === undefined
    ? fault
    : withLeader({ ...fault, leader: { key: "", placeholder } }, machine);
}

/**
 * Whether the scenario's limits on simultaneous faults allow this fault now. Uses the same rules as
 * generating a plan, and also counts the machines that currently lack their data.
 */
export function fitsBudget(
  fault: Fault,
  others: readonly Fault[],
  { plan, system, world, budget }: Simulation,
  scenario: Scenario,
): boolean {
  if (!downBy(fault, plan).every((machine) => world.machine(machine).isUp)) return false;
  const { forgetting, mayBeExceeded, catchUpMs } = scenario.budget;
  const victims = budget.victimsOf(fault);
  const isKnown = system.tellsRecovery === true && mayBeExceeded !== true;
  const lacking = isKnown && victims.length > 0 ? budget.lacking() : [];
  // Reject the fault if too many machines would lack their data, counting those that already do. A rolling
  // restart affects so many machines that it may begin only if none lacks its data.
  if (lacking.length > 0 && new Set([...lacking, ...victims]).size > forgetting) return false;
  const recent = others.filter(({ endMs }) => endMs + catchUpMs + RECENT_MS >= fault.startMs);
  const allowedCount = (faults: readonly Fault[]): number =>
    withinLimits(
      faults.toSorted((a, b) => a.startMs - b.startMs),
      scenario,
      plan.forgettingMax !== undefined,
    ).length;
  return allowedCount([...recent, fault]) > allowedCount(recent);
}
