/** What a passing verdict rests on. Every entry point adds up the evidence of its runs, and asks `missingEvidence`. */
import type { Evidence } from "./invariant.ts";
import { compareTexts } from "../kernel/collections.ts";

export interface GuaranteeEvidence extends Evidence {
  readonly name: string;
  /** Set if a scenario, an option or a flag names the invariant. */
  readonly isRequested?: true | undefined;
}

/** The evidence of one run, or the sum of several. */
export interface RunEvidence {
  /** The reads that returned a stored value. */
  readonly hits: number;
  /** The reads that missed a value which should have been there. Only runs without any hit count them. */
  readonly unexplainedMisses: number;
  /** The invariants whose violation would have been a failure, sorted by name. */
  readonly guarantees: readonly GuaranteeEvidence[];
}

/** So many misses without a hit, in a single run, are neither chance nor the effect of a fault. */
export const MANY_MISSES = 10;

export function withRequested(
  evidence: RunEvidence | undefined,
  requested: readonly string[] = [],
): RunEvidence | undefined {
  if (evidence === undefined || requested.length === 0) return evidence;
  const guarantees = evidence.guarantees.map((each): GuaranteeEvidence =>
    requested.includes(each.name) ? { ...each, isRequested: true } : each,
  );
  return { ...evidence, guarantees };
}

/** Associative and commutative, so the sum does not depend on workers or shards. */
export function mergeEvidence(
  a: RunEvidence | undefined,
  b: RunEvidence | undefined,
): RunEvidence | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const byName = new Map<string, GuaranteeEvidence>();
  for (const each of a.guarantees) byName.set(each.name, each);
  for (const each of b.guarantees) byName.set(each.name, addCounts(each, byName.get(each.name)));
  return {
    hits: a.hits + b.hits,
    unexplainedMisses: a.unexplainedMisses + b.unexplainedMisses,
    guarantees: [...byName.values()].sort((one, other) => compareTexts(one.name, other.name)),
  };
}

function addCounts(a: GuaranteeEvidence, b: GuaranteeEvidence | undefined): GuaranteeEvidence {
  if (b === undefined) return a;
  const blindSpot = a.blindSpot ?? b.blindSpot;
  return {
    name: a.name,
    checked: a.checked + b.checked,
    waived: a.waived + b.waived,
    ...(blindSpot !== undefined && { blindSpot }),
    ...((a.isUndecided ?? b.isUndecided) && { isUndecided: true }),
    ...((a.isRequested ?? b.isRequested) && { isRequested: true }),
  };
}

export function isAlwaysWaived({ checked, waived }: Evidence): boolean {
  return checked === 0 && waived > 0;
}

export interface MissingEvidence {
  readonly reason: "no-hit" | "always-waived";
  readonly summary: string;
  /** Left out if the reason concerns all guarantees. */
  readonly invariant?: string;
}

/** Why runs without a violation still do not pass. A guarantee that no operation concerned is no reason. */
export function missingEvidence(evidence: RunEvidence | undefined): MissingEvidence[] {
  if (evidence === undefined) return [];
  const { hits, unexplainedMisses, guarantees } = evidence;
  if (hits === 0 && unexplainedMisses > 0) {
    const summary =
      `No read ever returned a value, although ${unexplainedMisses} of them followed an acknowledged write ` +
      "that was neither deleted nor expired. Check the policy's get and set, and that the limits leave room for a value";
    return [{ reason: "no-hit", summary }];
  }
  const unproven = guarantees.filter((each) => isAlwaysWaived(each) || each.isUndecided === true);
  return unproven.flatMap(({ name, isRequested, blindSpot }): MissingEvidence[] => {
    if (blindSpot === undefined && isRequested !== true) return [];
    const summary =
      blindSpot === undefined
        ? `${name} was requested, but it was waived in every run. Eviction, faults beyond the fault budget, message loss ` +
          "and the policy's promisesUntil can waive a check. Remove that cause, or do not request the check"
        : `${name} could not be checked: ${blindSpot}`;
    return [{ reason: "always-waived", invariant: name, summary }];
  });
}
