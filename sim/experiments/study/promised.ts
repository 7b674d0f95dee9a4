import type { Invariant } from "../../engine/contract/invariant.ts";
import type { SubjectGuarantees } from "../../engine/contract/system.ts";

export interface Promised {
  readonly invariant: string;
  /**
   * The names of the events that void the guarantee for a run in which they occur, such as a failover. Empty
   * if the guarantee is unconditional.
   */
  readonly until: readonly string[];
}

/**
 * The guarantees of a policy among the checked invariants, in the order of the checks. Unconditional
 * invariants are not included, because every policy must keep them.
 *
 * @param always the guarantees that the policy gives with its parameters, whatever happens in a run
 */
export function promisedBy(
  guarantees: SubjectGuarantees,
  always: readonly string[],
  checked: readonly Invariant[],
): Promised[] {
  const conditional = Object.entries(guarantees.promisesUntil ?? {});
  return checked.flatMap(({ name, isUnconditional }): Promised[] => {
    if (isUnconditional === true) return [];
    if (always.includes(name)) return [{ invariant: name, until: [] }];
    const until = conditional.flatMap(([probe, promises = []]) => (promises.includes(name) ? [probe] : []));
    return until.length === 0 ? [] : [{ invariant: name, until }];
  });
}
