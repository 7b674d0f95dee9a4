import type { Plan } from "../../engine/contract/plan.ts";
import type { System } from "../../engine/contract/system.ts";

const NEVER_MS = 2_000_000_000;
/** The default run length. It spans hours, but almost nothing happens in them. */
const QUIET_MS = 20_000_000;

/** The machine that the client calls. */
export const COORDINATOR = "n1";
export const QUIET_NETWORK = {
  latency: { kind: "constant", ms: 1 },
  loss: 0,
  duplicate: 0,
  reorder: 1,
} as const;

/** A plan in which only its operations happen, without background work, retries or losses. */
export function quietPlan(system: System, changes: Partial<Plan> & Pick<Plan, "policy" | "cluster">): Plan {
  const endMs = changes.phases?.endMs ?? QUIET_MS;
  return {
    format: "cache-sim/plan",
    version: 2,
    scenario: "validation",
    seed: 1,
    system: system.name,
    network: QUIET_NETWORK,
    clients: [{ id: "c", machine: COORDINATOR }],
    deadlineMs: 600_000,
    operations: [],
    faults: [],
    phases: { healMs: endMs, settleMs: endMs, endMs },
    timing: {
      retryMs: NEVER_MS,
      healthMs: NEVER_MS,
      repairMs: NEVER_MS,
      statisticsMs: NEVER_MS,
      expiryMs: NEVER_MS,
    },
    invariants: [],
    ...changes,
  };
}

/**
 * Returns `count` keys that the coordinator does not own, so that its operations on them must use the
 * network.
 */
export function foreignKeys(system: System, plan: Plan, count: number, prefix = "k"): string[] {
  const keys: string[] = [];
  for (let attempt = 0; keys.length < count; attempt++) {
    const key = `${prefix}${attempt}`;
    const replicas = system.owners(key, plan);
    if (replicas === null) throw new Error(`validation: ${plan.policy} has no fixed owners`);
    if (!replicas.includes(COORDINATOR)) keys.push(key);
  }
  return keys;
}
