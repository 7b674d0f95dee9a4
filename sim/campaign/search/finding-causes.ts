import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { subjectIdentity } from "../../engine/contract/subject-text.ts";
import type { Finding } from "./findings.ts";
import { isCoveredBy, splitCause } from "../trials/trial-cause.ts";
import { isTrialCheck } from "../trials/trials.ts";

/**
 * Groups findings that probably have the same cause. One defect shows in many ways: in each scenario, with
 * other operations for every seed, and as several broken promises at once. So the cause does not contain the
 * operations of the certificate, which depend on the seed. Fingerprints contain them, for comparing
 * campaigns.
 */

/** Each of these invariants implies the ones behind it: the operations that break it also break those. */
const IMPLIED: Readonly<Record<string, readonly string[]>> = {
  regular: ["linearizable"],
  "read-your-writes": ["linearizable", "regular"],
  "no-resurrection": ["linearizable", "regular"],
  "acknowledged-writes-survive": ["linearizable", "regular"],
  "monotonic-reads": ["linearizable"],
  "monotonic-writes": ["linearizable"],
  "writes-follow-reads": ["linearizable"],
  "no-thin-air": ["linearizable"],
};

/** Errors and assertions describe themselves, so different messages have different causes. */
export const IDENTIFIED_BY_MESSAGE: readonly string[] = ["no-unhandled-rejection", "assertions-hold"];

/** Invariants that no subject may break. An invariant in the user's own file may be one too. */
export const OWED_BY_ALL: ReadonlySet<string> = new Set([
  ...IDENTIFIED_BY_MESSAGE,
  "health-follows-history",
  "near-copies",
  "outside-copies",
  "increments",
  "exclusive-locks",
  "pipeline-order",
  "atomic-transactions",
  "members-agree",
  "hot-keys-survive",
  "spread-over-zones",
  "no-contradiction",
  "commits-agree",
  "one-leader-per-term",
  "no-needless-waits",
  "no-needless-messages",
  "excuses",
  "honest-readiness",
  "no-silent-failure",
  "rejections-have-causes",
  "no-outdated-hit",
]);

/** The strongest promise that was broken under the same subject and explains a weaker one. */
export type Principal = (finding: Finding) => string;

export function principalsAmong(findings: readonly Finding[]): Principal {
  const broken = new Set(
    findings.filter(({ kind }) => kind === "violation").map(({ policy, name }) => nameIn(policy, name)),
  );
  return ({ kind, policy, name }) => {
    if (kind !== "violation") return name;
    return (IMPLIED[name] ?? []).find((stronger) => broken.has(nameIn(policy, stronger))) ?? name;
  };
}

export function trialCauseOf({ name, shape }: Pick<Finding, "name" | "shape">): string | undefined {
  return isTrialCheck(name) && shape?.length === 1 ? shape[0] : undefined;
}

/**
 * The finding that has all the damage of this one under the same rule, and the most besides. A missing transaction loses fewer tables
 * the later the fault comes, but is one cause.
 */
export function widestOf(finding: Finding, among: readonly Finding[]): Finding {
  const cause = trialCauseOf(finding);
  if (cause === undefined) return finding;
  const [widest] = among
    .filter(({ policy, name }) => nameIn(policy, name) === nameIn(finding.policy, finding.name))
    .map((other) => ({ other, text: trialCauseOf(other) ?? "" }))
    .filter(({ text }) => isCoveredBy([text], cause) && !isCoveredBy([cause], text))
    .sort((a, b) => splitCause(b.text).length - splitCause(a.text).length || (a.text < b.text ? -1 : 1));
  return widest === undefined ? finding : widestOf(widest.other, among);
}

/** Equal for findings with the same cause. */
export function causeOf(finding: Finding, principalOf: Principal): string {
  const { kind, name, shape, scenario } = finding;
  const subject = subjectIdentity(finding.policy);
  switch (kind) {
    case "violation": {
      const promise = principalOf(finding);
      const message = IDENTIFIED_BY_MESSAGE.includes(promise) || isTrialCheck(promise) ? shape : null;
      return JSON.stringify([kind, holdsForEverySubject(promise) ? null : subject, promise, message]);
    }
    case "error":
      // The same message comes from the same code, whatever subject was running.
      return JSON.stringify([kind, null, name, shape]);
    case "nondeterminism":
      return JSON.stringify([kind, subject]);
    case "untested":
      return JSON.stringify([kind, subject, name]);
    case "bound":
      // Each scenario has expectations of its own.
      return JSON.stringify([kind, subject, name, shape, scenario]);
  }
}

/** Whether the invariant must hold whatever the subject promises. */
function holdsForEverySubject(invariant: string): boolean {
  return isInvariantFile(invariant) || OWED_BY_ALL.has(invariant);
}

function nameIn(subject: string, name: string): string {
  return JSON.stringify([subjectIdentity(subject), name]);
}
