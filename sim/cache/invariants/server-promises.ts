/**
 * The server's guarantees for multi-key commands. Anomalies outside them are marked with `endedBy`, and only
 * measured.
 */
import { changeOf, membersAtFirst, movesMachines } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isAtomicAcrossKeys } from "../adapter/atomic-policies.ts";

/**
 * Whether transactions are atomic across keys, which requires one replica group throughout, absolute TTLs and
 * only nodes of this release.
 */
export function promisesAtomicTransactions(plan: Plan, policies?: readonly string[]): boolean {
  const { cluster, changes = [], faults } = plan;
  // The cluster may briefly grow if a new node joins by itself before the node that is being drained starts
  // to leave. Removed nodes do not add to the size, because they are already down by then.
  const mayGrow = changes
    .map(changeOf)
    .some(({ add, drain, remove }) => add.length > remove.length + (movesMachines(plan) ? 0 : drain.length));
  return (
    isAtomicAcrossKeys(plan.policy, policies) &&
    (mayGrow ? cluster.machines : membersAtFirst(plan)).length <= cluster.replication &&
    cluster.ttlMode !== "relative" &&
    cluster.release === undefined &&
    !faults.some((fault) => "release" in fault && fault.release !== undefined)
  );
}
