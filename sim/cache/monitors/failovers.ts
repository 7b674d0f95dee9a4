import type { CacheEvent } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";

const failoversIn = sharedInRun(({ changes }) => ({
  /** By epoch and key. */
  primaries: new Map<string, string>(),
  /** A key's replicas divide its epochs among themselves, so other replicas may reuse an epoch. */
  hasSameReplicas: changes === undefined,
}));

/** A key has at most one primary in each epoch. Call the result with each event of the node: it returns what is wrong, or null. */
export function watchFailovers(
  machine: Pick<MachineEnv, "id" | "incarnation">,
  plan: Plan,
): (event: CacheEvent) => string | null {
  const { id } = machine;
  const failovers = failoversIn(plan, machine);
  return (event) => {
    if (event.type === "cache.membership.changed") failovers.hasSameReplicas = false;
    if (event.type !== "cache.failover.completed" || !failovers.hasSameReplicas) return null;
    const { key, epoch } = event;
    const first = memoized(failovers.primaries, `${epoch} ${key}`, () => id);
    return first === id ? null : `${first} and ${id} both took "${key}" over in epoch ${epoch}`;
  };
}
