import { groupBy, sumOf } from "../../engine/kernel/collections.ts";
import { causeKey, principalsAmong } from "../../engine/failure/cause.ts";
import type { Finding } from "./findings.ts";
import { marksOf, withTrialTraits } from "./trial-causes.ts";
import { severityOf } from "./severity.ts";
import { fingerprintKey } from "../../engine/failure/fingerprint.ts";
import { asRedelivery } from "../trials/trial-cause.ts";
import { isTrialScenario } from "../trials/trials.ts";
import { shortHash } from "../../engine/files/short-hash.ts";

/** All the findings that share one cause, across scenarios and symptoms. */
export interface FindingGroup {
  /** Eight hexadecimal digits of the cause's hash, short enough for the title of an issue. */
  readonly id: string;
  /**
   * The example to show: a diagnosed finding if there is one, or else the first with the smallest
   * counterexample.
   */
  readonly finding: Finding;
  readonly findings: readonly Finding[];
  /** The number of seeds that violated the example's invariant, across all scenarios and policies. */
  readonly seedCount: number;
}

/**
 * Groups findings by cause, in the order in which the causes first occur. If trials have
 * observed damage, the worst comes first.
 *
 * @param among all findings of the campaign, if `findings` is a part of them; they may show which causes are
 *   the same
 */
export function groupFindings(
  findings: readonly Finding[],
  among: readonly Finding[] = findings,
): FindingGroup[] {
  const principalOf = principalsAmong(among);
  const groups = groupBy(findings, (finding) => causeKey(withTrialTraits(finding), principalOf));
  const all = [...groups].map(([cause, group]) => {
    const principals = group.filter((finding) => finding.name === principalOf(finding));
    const toLookAt = smallestProof(principals.length > 0 ? principals : group);
    return {
      id: shortHash(cause),
      finding: toLookAt,
      findings: group,
      seedCount: seedsOf(group.filter(({ name }) => name === toLookAt.name)),
    };
  });
  const joined = joinedByBug(all);
  const hasDamage = findings.some(({ violation }) => violation?.damage !== undefined);
  return hasDamage ? joined.sort((a, b) => severityOf(a).rank - severityOf(b).rank) : joined;
}

/** Groups the findings that fail a campaign. */
export const groupFailures = (findings: readonly Finding[]): FindingGroup[] =>
  groupFindings(findings.filter(({ isExpected }) => !isExpected));

/**
 * Merges groups of findings that point to the same bug. Two groups from trials (targeted tests of a service's
 * requests) are never merged, because a trial identifies its cause exactly. A group from a randomized run
 * joins a trial's group only if it matches no other trial.
 */
function joinedByBug(groups: readonly FindingGroup[]): FindingGroup[] {
  const isOfTrial = ({ finding }: FindingGroup): boolean => isTrialScenario(finding.scenario);
  const marks = new Map(groups.map((group) => [group, marksOf(group.finding)]));
  function leaderOf(group: FindingGroup): FindingGroup {
    if (isOfTrial(group)) return group;
    const own = marks.get(group) ?? [];
    const same = groups.filter((other) => marks.get(other)?.some((mark) => own.includes(mark)));
    const [trial, another] = same.filter(isOfTrial);
    if (trial !== undefined && another === undefined) return trial;
    const first = same.reduce((a, b) => (!isOfTrial(b) && b.id < a.id ? b : a), group);
    return first === group ? group : leaderOf(first);
  }
  return [...groupBy(groups, leaderOf)].map(([leader, joined]) => ({
    ...leader,
    findings: joined.flatMap(({ findings }) => findings),
  }));
}

/** Groups findings by fingerprint, that is, by the symptoms of a bug. */
export function groupFingerprints(findings: readonly Finding[]): FindingGroup[] {
  return [...groupBy(findings, fingerprintKey)].map(([identity, group]) => ({
    id: shortHash(identity),
    finding: smallestProof(group),
    findings: group,
    seedCount: seedsOf(group),
  }));
}

/**
 * Merges the findings that have the same kind, name and `isExpected`, regardless of their fingerprints, and
 * adds up their seed counts.
 */
export function seedsByName(
  findings: readonly Finding[],
): Pick<Finding, "kind" | "name" | "seedCount" | "isExpected">[] {
  const groups = groupBy(findings, ({ kind, name, isExpected }) => JSON.stringify([kind, name, isExpected]));
  return [...groups.values()].map((group) => {
    const { kind, name, isExpected } = group[0];
    return { kind, name, isExpected, seedCount: seedsOf(group) };
  });
}

function seedsOf(findings: readonly Finding[]): number {
  return sumOf(findings, ({ seedCount }) => seedCount);
}

function smallestProof(findings: readonly Finding[]): Finding {
  const sorted = findings.toSorted(
    (a, b) =>
      routeCount(a) - routeCount(b) ||
      Number(isIndirect(a)) - Number(isIndirect(b)) ||
      proofSize(a) - proofSize(b),
  );
  return findings.find(({ diagnosis }) => diagnosis) ?? (sorted[0] as Finding);
}

/** True if another fault caused the redelivery. The finding then points at that fault, not at the bug. */
function isIndirect({ violation }: Finding): boolean {
  const cause = violation?.cause ?? "";
  return asRedelivery(cause) !== cause;
}

/** A pair of two routes is a poor example, because the other route may have a bug of its own. */
const routeCount = ({ violation }: Finding): number => violation?.route?.split(" + ").length ?? 0;

function proofSize({ violation }: Finding): number {
  return violation?.operations.length ?? 0;
}
