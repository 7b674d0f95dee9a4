import type { Plan } from "../../engine/contract/plan.ts";
import { without } from "../../engine/kernel/collections.ts";
import type { ChoiceEffect } from "./choice-effect.ts";

/** A part of the plan that can be removed alone, and whether the failure needs it. */
export interface PlanPart {
  readonly part: "operation" | "fault" | "change" | "detour" | "choice";
  /**
   * The part's index in the plan's list. For `detours` and `choices`, which are objects, this is the index of
   * the part's key.
   */
  readonly index: number;
  /** True if the plan passes without this part. */
  readonly isNecessary: boolean;
  /** If the part is a random choice that the failure needs, what that choice caused in the failing run. */
  readonly effect?: ChoiceEffect;
}

/**
 * Finds which parts of a plan the failure needs, by rerunning the plan without each entry of its `faults`,
 * `changes`, `detours`, `choices` and `operations` in turn. A removed choice is drawn at random, or takes its
 * mildest value if the plan says so.
 */
export async function necessaryParts(
  plan: Plan,
  fails: (candidate: Plan) => Promise<boolean>,
): Promise<PlanPart[]> {
  const { faults, operations, changes = [], detours = {}, choices = {} } = plan;
  const parts: PlanPart[] = [];
  async function leaveOut(part: PlanPart["part"], index: number, rest: Plan): Promise<void> {
    parts.push({ part, index, isNecessary: !(await fails(rest)) });
  }
  for (const index of faults.keys()) {
    await leaveOut("fault", index, { ...plan, faults: faults.toSpliced(index, 1) });
  }
  for (const index of changes.keys()) {
    await leaveOut("change", index, { ...plan, changes: changes.toSpliced(index, 1) });
  }
  for (const [index, left] of Object.keys(detours).entries()) {
    await leaveOut("detour", index, { ...plan, detours: without(detours, left) });
  }
  for (const [index, left] of Object.keys(choices).entries()) {
    await leaveOut("choice", index, { ...plan, choices: without(choices, left) });
  }
  for (const index of operations.keys()) {
    await leaveOut("operation", index, { ...plan, operations: operations.toSpliced(index, 1) });
  }
  return parts;
}
