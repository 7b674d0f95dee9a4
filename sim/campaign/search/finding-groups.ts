import { createHash } from "node:crypto";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { subjectIdentity } from "../../engine/contract/subject-text.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { causeOf, principalsAmong, trialCauseOf, widestOf } from "./finding-causes.ts";
import type { Finding } from "./findings.ts";
import { marksOf } from "./same-bug.ts";
import { severityOf } from "./severity.ts";
import { comparableShape, formerShapeOf } from "../../engine/shrink/signature.ts";
import { splitCause } from "../trials/trial-cause.ts";
import { isTrialScenario } from "../trials/trials.ts";

/** All findings with the same cause, in whatever scenarios and ways it shows. */
export interface FindingGroup {
  /** Eight hexadecimal digits of the cause's hash, short enough for the title of an issue. */
  readonly id: string;
  /** The example to look at: the first one with the fewest operations in its certificate. */
  readonly finding: Finding;
  readonly findings: readonly Finding[];
  /**
   * The number of seeds in which the example's invariant was broken, in all scenarios and under all subjects.
   */
  readonly seedCount: number;
}

/**
 * Groups findings by cause, in the order in which the causes first occur. If trials have observed damage, the worst comes first.
 *
 * @param among all findings of the campaign, if `findings` is a part of them; they may show which causes are
 *   the same
 */
export function groupFindings(
  findings: readonly Finding[],
  among: readonly Finding[] = findings,
): FindingGroup[] {
  const principalOf = principalsAmong(among);
  const groups = groupBy(findings, (finding) => causeOf(widestOf(finding, among), principalOf));
  const all = [...groups].map(([cause, group]) => {
    const principals = group.filter(
      (finding) => finding.name === principalOf(finding) && widestOf(finding, group) === finding,
    );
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

/** Trials know their cause, so two of them are never joined, and they lead. What fits two of them stays apart. */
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

/** The fields that identify a fingerprint. */
type Fingerprinted = Pick<Finding, "kind" | "policy" | "name" | "shape" | "scenario">;

/** Groups findings by fingerprint: the ways in which a defect shows. */
export function groupFingerprints(findings: readonly Finding[]): FindingGroup[] {
  return [...groupBy(findings, fingerprintIdentity)].map(([identity, group]) => ({
    id: shortHash(identity),
    finding: smallestProof(group),
    findings: group,
    seedCount: seedsOf(group),
  }));
}

/** Equal for findings with the same fingerprint. Nondeterminism and missed bounds have none. */
function fingerprintIdentity({ kind, policy, name, shape, scenario }: Fingerprinted): string {
  const isOfScenario = kind === "nondeterminism" || kind === "bound";
  return JSON.stringify([kind, subjectIdentity(policy), name, shape, ...(isOfScenario ? [scenario] : [])]);
}

/**
 * Identifies a finding across campaigns. This is the fingerprint, so that a known way to break a promise does
 * not hide a new one. For an invariant of the user it is the invariant alone, because its author decides
 * which operations to show, and these change with the seed.
 */
export function findingIdentity(finding: Fingerprinted): string {
  const isOwn = finding.kind === "violation" && isInvariantFile(finding.name);
  return fingerprintIdentity({ ...finding, shape: isOwn ? null : comparableShape(finding.shape) });
}

/** The finding of a trial has one identity for each place that it damages. Any other finding has one. */
export function damageIdentities(finding: Fingerprinted): string[] {
  const cause = trialCauseOf(finding);
  if (cause === undefined) return [findingIdentity(finding)];
  return splitCause(cause).map((part) => findingIdentity({ ...finding, shape: [part] }));
}

/** The identities of a finding in each kind of report: today's, those that identify trials by route, and those without fingerprints. */
export function identitiesOf(finding: Finding): string[][] {
  const shapes = new Set([finding.shape, finding.violation && formerShapeOf(finding.violation), null]);
  return [...shapes].map((shape) => damageIdentities({ ...finding, shape }));
}

/** @param known the identities of the findings of an earlier report */
export function isKnownIn(known: Pick<ReadonlySet<string>, "has">, finding: Finding): boolean {
  // No baseline makes a campaign pass that has tested nothing.
  return (
    finding.kind !== "untested" &&
    identitiesOf(finding).some((all) => all.every((identity) => known.has(identity)))
  );
}

/** The findings of a row, with the seeds of all fingerprints of an invariant added up. */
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
  return findings.reduce((sum, { seedCount }) => sum + seedCount, 0);
}

function smallestProof(findings: readonly Finding[]): Finding {
  return (
    findings.find(({ diagnosis }) => diagnosis) ??
    (findings.toSorted((a, b) => proofSize(a) - proofSize(b))[0] as Finding)
  );
}

function proofSize({ violation }: Finding): number {
  return violation?.operations.length ?? 0;
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
