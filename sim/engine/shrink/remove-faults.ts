import type { Plan } from "../contract/plan.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";

/** Removes changes of the cluster, detours and faults. It first tries to remove all faults of a kind. */
export async function removeFaults(attempts: Attempts): Promise<void> {
  const { detours, changes = [] } = attempts.plan;
  await minimize(changes, (kept) => attempts.attempt(withChanges(attempts.plan, kept)));
  const inTurn = (attempts.plan.changes ?? []).map((change) => {
    const { meanwhile: _, ...waiting } = change;
    return waiting;
  });
  await attempts.attempt(withChanges(attempts.plan, inTurn));
  for (const simpler of [patient, askingTheFirst, timed]) {
    await attempts.attempt(withChanges(attempts.plan, (attempts.plan.changes ?? []).map(simpler)));
  }
  if (detours !== undefined) {
    await minimize(Object.entries(detours), (kept) => attempts.attempt(withDetours(attempts.plan, kept)));
  }
  if (await attempts.attempt(withFaults(attempts.plan, []))) return;
  for (const kind of new Set(attempts.plan.faults.map((fault) => fault.kind))) {
    const others = attempts.plan.faults.filter((fault) => fault.kind !== kind);
    await attempts.attempt(withFaults(attempts.plan, others));
  }
  await minimize(attempts.plan.faults, (kept) => attempts.attempt(withFaults(attempts.plan, kept)));
}

export type PlanChange = NonNullable<Plan["changes"]>[number];

/** The operator repeats the change until it is made. */
function patient(given: PlanChange): PlanChange {
  const { givesUpMs: _, ...change } = given;
  return change;
}

function askingTheFirst(given: PlanChange): PlanChange {
  const { asks: _, ...change } = given;
  return change;
}

function timed(given: PlanChange): PlanChange {
  const { when: _, ...change } = given;
  return change;
}

/** `swarm` is only informative, and would no longer be true. */
export function withFaults(plan: Plan, faults: readonly Plan["faults"][number][]): Plan {
  const { swarm: _, ...others } = plan;
  return { ...others, faults: [...faults] };
}

export function withChanges(plan: Plan, kept: readonly PlanChange[]): Plan {
  const { changes: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, changes: [...kept] };
}

export function withDetours(plan: Plan, kept: readonly (readonly [string, number])[]): Plan {
  const { detours: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, detours: Object.fromEntries(kept) };
}
