/** What a passing verdict rests on. Every entry point adds up the evidence of its runs, and asks `missingEvidence`. */
import type { Evidence } from "./invariant.ts";
import { compareTexts } from "../kernel/collections.ts";

export interface GuaranteeEvidence extends Evidence {
  readonly name: string;
  /** Set if a scenario, an option or a flag names the invariant. */
  readonly isRequested?: true | undefined;
}

export interface FaultEvidence {
  readonly planned: number;
  /** The others waited in vain for their trigger, or the fault budget held them back. */
  readonly happened: number;
  /** For each kind of fault that waits for a step, a crash point or a process, how many of those happened. Campaigns omit it for the package's scenarios. */
  readonly triggered?: Readonly<Record<string, number>> | undefined;
  /** Set if the user's own scenario has planned them. */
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
  /** Left out if no fault was planned. */
  readonly faults?: FaultEvidence | undefined;
}

/** So many misses without a hit, in a single run, are neither chance nor the effect of a fault. */
export const MANY_MISSES = 10;

/** What the user has asked to test. */
export interface Requested {
  readonly invariants?: readonly string[] | undefined;
  /** The package's scenarios serve all policies, so their triggers need not apply to each one. */
  readonly isShipped?: boolean | undefined;
}

export function withRequested(
  evidence: RunEvidence | undefined,
  { invariants = [], isShipped = false }: Requested,
): RunEvidence | undefined {
  if (evidence === undefined) return evidence;
  const guarantees = evidence.guarantees.map((each): GuaranteeEvidence =>
    invariants.includes(each.name) ? { ...each, isRequested: true } : each,
  );
  const { faults } = evidence;
  return {
    ...evidence,
    guarantees,
    ...(faults && {
      faults: isShipped
        ? { planned: faults.planned, happened: faults.happened }
        : { ...faults, isRequested: true },
    }),
  };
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
  const faults = addFaults(a.faults, b.faults);
  return {
    hits: a.hits + b.hits,
    unexplainedMisses: a.unexplainedMisses + b.unexplainedMisses,
    guarantees: [...byName.values()].sort((one, other) => compareTexts(one.name, other.name)),
    ...(faults && { faults }),
  };
}

function addFaults(a: FaultEvidence | undefined, b: FaultEvidence | undefined): FaultEvidence | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const kinds = Object.keys({ ...a.triggered, ...b.triggered }).sort(compareTexts);
  const sums = kinds.map((kind) => [kind, (a.triggered?.[kind] ?? 0) + (b.triggered?.[kind] ?? 0)] as const);
  return {
    planned: a.planned + b.planned,
    happened: a.happened + b.happened,
    ...(sums.length > 0 && { triggered: Object.fromEntries(sums) }),
    ...((a.isRequested ?? b.isRequested) && { isRequested: true }),
  };
}

export function hasMissedAllFaults(evidence: RunEvidence | undefined): boolean {
  return evidence?.faults?.happened === 0;
}

const TRIGGER_ADVICE =
  "Check that the policy has the step, crash point or process that the fault names and that the fault budget allows the fault, or run more seeds";

/** The warning for scenarios whose runs have missed all their faults. */
export function missedFaultsText(policy: string, scenarios: readonly string[]): string {
  return `No planned fault happened under ${policy} in: ${scenarios.join(", ")}`;
}

/** The warnings for the kinds of faults whose trigger never fired, in a scenario whose other faults did happen. */
export function untriggeredTexts(
  policy: string,
  scenario: string,
  evidence: RunEvidence | undefined,
): string[] {
  if (hasMissedAllFaults(evidence)) return [];
  return Object.entries(evidence?.faults?.triggered ?? {})
    .filter(([, count]) => count === 0)
    .map(
      ([kind]) => `The fault ${kind} was never triggered under ${policy} in ${scenario}. ${TRIGGER_ADVICE}`,
    );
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
    ...((a.needsReports ?? b.needsReports) && { needsReports: true }),
    ...((a.isRequested ?? b.isRequested) && { isRequested: true }),
  };
}

export function isAlwaysWaived({ checked, waived }: Evidence): boolean {
  return checked === 0 && waived > 0;
}

export interface MissingEvidence {
  readonly reason: "no-hit" | "no-fault" | "no-report" | "always-waived";
  readonly summary: string;
  /** Left out if the reason concerns all guarantees. */
  readonly invariant?: string;
}

/** Why runs without a violation still do not pass. A guarantee that no operation concerned is no reason. */
export function missingEvidence(evidence: RunEvidence | undefined): MissingEvidence[] {
  if (evidence === undefined) return [];
  return [...missingChecks(evidence), ...missingReports(evidence), ...missingFaults(evidence)];
}

function missingReports({ guarantees }: RunEvidence): MissingEvidence[] {
  return guarantees
    .filter((each) => each.isRequested && each.needsReports && each.checked + each.waived === 0)
    .map(({ name, blindSpot }) => ({
      reason: "no-report",
      invariant: name,
      summary:
        blindSpot !== undefined
          ? `${name} was requested, but ${blindSpot}`
          : `${name} was requested, but the nodes reported nothing that could be compared. Call kit.hooks.elected on each new ` +
            "leader, and kit.hooks.committed on leaders and followers with the same group, or do not request the check",
    }));
}

function missingFaults({ faults }: RunEvidence): MissingEvidence[] {
  if (faults?.isRequested !== true || faults.happened > 0) return [];
  const summary = `No planned fault happened (0 of ${faults.planned}). ${TRIGGER_ADVICE}`;
  return [{ reason: "no-fault", summary }];
}

function missingChecks({ hits, unexplainedMisses, guarantees }: RunEvidence): MissingEvidence[] {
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
