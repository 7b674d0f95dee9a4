import { compareVersions } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { evicts, parametersOf, refuses } from "../adapter/cache-settings.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { onResult, type Report, wrapped } from "./watching.ts";
import { lastChange } from "../../../src/base/record-changes.ts";

/** Every incarnation of every node in the run, with its current or final state. */
const incarnationsIn = sharedInRun((): Pick<PolicyKit, "state" | "membership">[] => []);

/**
 * Wraps a policy to report writes that are stored on fewer replicas than its `acknowledgedBy` declares. Near
 * copies rely on that number, and could otherwise stay valid for too long.
 */
export function countingHolders(
  policy: Policy,
  machine: Pick<MachineEnv, "id" | "incarnation">,
  plan: Plan,
  report: Report,
): Policy {
  const { replication } = plan.cluster;
  const needed = policy.acknowledgedBy?.(replication, parametersOf(plan, policy.parameters) ?? {}) ?? 0;
  // Skip plans in which the membership changes, or nodes evict or reject records. Also skip plans that run
  // other releases, whose nodes do not report their records.
  const isStored = plan.changes === undefined && !evicts(plan) && !refuses(plan);
  if (needed === 0 || !isStored || plan.releases !== undefined) return policy;
  const incarnations = incarnationsIn(plan, machine);
  // Check only the plan's keys, because fuzzers may start their own clusters with the same node names.
  const keys = new Set(plan.operations.map(({ key }) => key));
  const checksTraffic = plan.traffic !== undefined && plan.monitors !== "basic";
  if (keys.size === 0 && !checksTraffic) return policy;
  return wrapped(policy, (kit) => {
    const node = policy.create(kit);
    incarnations.push(kit);
    return {
      ...node,
      set(operation, value, ttlMs) {
        const { epoch } = kit.membership;
        const setting = node.set(operation, value, ttlMs);
        if (!checksTraffic && !keys.has(operation.key)) return setting;
        return onResult(setting, () => {
          if (incarnations.some(({ membership }) => membership.isFlushed(operation.key, epoch))) return;
          const count = holdersOf(incarnations, operation, value);
          if (count === null || count >= needed) return;
          report(
            `${kit.self} confirmed a write of "${operation.key}" that ${count} of ${needed} owners store`,
          );
        });
      },
    };
  });
}

/** Counts the nodes that hold this value or a newer one. Returns null if no node holds the value any more. */
function holdersOf(
  incarnations: readonly Pick<PolicyKit, "state">[],
  { key }: Pick<Operation, "key">,
  value: string,
): number | null {
  const records = incarnations
    .map(({ state }) => state.deref().records.get(key))
    .filter((record) => record !== undefined);
  // Use the oldest version of the value, because a touch may have given it a newer version on some replicas.
  const [oldest] = records
    .filter((record) => record.value === value)
    .toSorted((one, other) => compareVersions(one.version, other.version));
  if (oldest === undefined) return null;
  // If a competing proposer repeated this write under a higher ballot, a record that came after the write may
  // have a lower version. So also look for the write in each record's `changes` list.
  const write = lastChange(oldest);
  return records.filter(
    ({ version, changes = [] }) =>
      compareVersions(version, oldest.version) >= 0 ||
      changes.some((change) => compareVersions(change, write) === 0),
  ).length;
}
