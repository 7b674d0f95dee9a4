import type { Plan, PlanChange } from "../contract/plan.ts";
import { without } from "../kernel/collections.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";
import { minimizeSettings } from "./simplify-world.ts";

/**
 * Shrinks a plan by removing membership changes, detours (forced rare code paths) and faults. It first tries
 * to remove all faults of a kind at once.
 */
export async function removeFaults(attempts: Attempts): Promise<void> {
  const { changes = [] } = attempts.plan;
  await minimize(changes, (kept) => attempts.attempt(withChanges(attempts.plan, kept)));
  // Simplify membership changes: make them sequential, retried until they succeed, sent to the first machine,
  // and not triggered by a step.
  for (const field of ["meanwhile", "givesUpMs", "asks", "when"] as const) {
    const simpler = attempts.plan.changes?.map((change) => without(change, field)) ?? [];
    await attempts.attempt(withChanges(attempts.plan, simpler));
  }
  await minimizeSettings(attempts, "detours");
  if (await attempts.attempt(withFaults(attempts.plan, []))) return;
  for (const kind of new Set(attempts.plan.faults.map((fault) => fault.kind))) {
    const others = attempts.plan.faults.filter((fault) => fault.kind !== kind);
    await attempts.attempt(withFaults(attempts.plan, others));
  }
  await minimize(attempts.plan.faults, (kept) => attempts.attempt(withFaults(attempts.plan, kept)));
}

/**
 * Replaces the faults of a plan. Also drops the plan's `swarm` field, which only describes the original
 * faults and would no longer be true.
 */
export function withFaults(plan: Plan, faults: readonly Plan["faults"][number][]): Plan {
  return { ...without(plan, "swarm"), faults: [...faults] };
}

export function withChanges(plan: Plan, kept: readonly PlanChange[]): Plan {
  const { changes: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, changes: [...kept] };
}
