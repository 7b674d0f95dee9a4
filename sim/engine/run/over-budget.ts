import type { Invariant, RunRecord } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import { exceedsClockBounds } from "../plan/clock-band.ts";
import { kindOfFault } from "../world/faults/index.ts";

/**
 * The value of a violation's `endedBy` field when the guarantee no longer applied, because the run had more
 * faults than the system claims to tolerate.
 */
export const OVER_BUDGET = "fault-budget";

/**
 * The time from which an invariant is waived because the faults exceed the budget, or Infinity if it never
 * is.
 */
export function waivedFromUs({ plan, clockBounds }: RunRecord, invariant: Invariant): number {
  const { forgettingFromMs = Infinity } = plan.overBudget ?? {};
  const { holdsAfterDataLoss = false, dependsOnClocks = false } = invariant;
  const firstClockFaultMs = plan.faults.reduce(
    (ms, fault) => (kindOfFault(fault).scope !== "clock" ? ms : Math.min(ms, fault.startMs)),
    Infinity,
  );
  const areClocksOff =
    dependsOnClocks !== false &&
    firstClockFaultMs < Infinity &&
    (exceedsClockBounds(plan, clockBounds) || (dependsOnClocks === true && exceedsClockBounds(plan)));
  const clocksFromMs = areClocksOff ? (plan.overBudget?.clocksFromMs ?? firstClockFaultMs) : Infinity;
  return Math.round(Math.min(holdsAfterDataLoss ? Infinity : forgettingFromMs, clocksFromMs) * 1000);
}

export function isWithinBudget({ overBudget = {} }: Plan, nowUs: number): boolean {
  return Object.values(overBudget).every((fromMs = Infinity) => nowUs < Math.round(fromMs * 1000));
}
