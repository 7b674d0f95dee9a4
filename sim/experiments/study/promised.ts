import type { Invariant } from "../../engine/contract/invariant.ts";
import { promisesOf } from "../../engine/contract/subject-text.ts";
import type { SubjectGuarantees } from "../../engine/contract/system.ts";

export interface Promised {
  readonly invariant: string;
  /**
   * The names of the events that void the guarantee for a run in which they occur, such as a failover. Empty if the guarantee is
   * unconditional.
   */
  readonly until: readonly string[];
}

/**
 * The guarantees of a policy among the checked invariants, in the order of the checks. Unconditional invariants are not included,
 * because every policy must keep them.
 *
 * @param replication the number of replicas of each key
 */
export function promisedBy(
  guarantees: SubjectGuarantees,
  policy: string,
  replication: number,
  checked: readonly Invariant[],
): Promised[] {
  const always = promisesOf(guarantees, policy, replication);
  const conditional = Object.entries(guarantees.promisesUntil ?? {});
  return checked.flatMap(({ name, isUnconditional }): Promised[] => {
    if (isUnconditional === true) return [];
    if (always.includes(name)) return [{ invariant: name, until: [] }];
    const until = conditional.flatMap(([probe, promises = []]) => (promises.includes(name) ? [probe] : []));
    return until.length === 0 ? [] : [{ invariant: name, until }];
  });
}
