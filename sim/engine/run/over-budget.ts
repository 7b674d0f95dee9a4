import type { Invariant } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";

/**
 * The value of a violation's `endedBy` field when the guarantee no longer applied, because the run had more faults than the
 * system claims to tolerate.
 */
export const OVER_BUDGET = "fault-budget";

/** The time from which an invariant is waived because the faults exceed the budget, or Infinity if it never is. */
export function waivedFromUs({ overBudget = {} }: Plan, invariant: Invariant): number {
  const { forgettingFromMs = Infinity, clocksFromMs = Infinity } = overBudget;
  const fromMs = Math.min(
    invariant.holdsAfterDataLoss === true ? Infinity : forgettingFromMs,
    invariant.dependsOnClocks === true ? clocksFromMs : Infinity,
  );
  return Math.round(fromMs * 1000);
}

export function isWithinBudget({ overBudget = {} }: Plan, nowUs: number): boolean {
  return Object.values(overBudget).every((fromMs = Infinity) => nowUs < Math.round(fromMs * 1000));
}
