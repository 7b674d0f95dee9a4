import type { Plan } from "./plan.ts";
import { isSubjectFile } from "./subject-file.ts";

/** What a run tests: a policy, or the user's own system in one of its variants. */
export interface Subject {
  /** The name of the policy. For the user's own system its file, or `FILE#VARIANT`. */
  readonly policy: string;
  /** The file of that system. */
  readonly system?: string | undefined;
}

const VARIANT = /#([^#/\\]+)$/;

/** The name for reports: "abd", "careful", "my-policy.ts". */
export function subjectName(subject: string): string {
  if (!isSubjectFile(subject)) return subject;
  return VARIANT.exec(subject)?.[1] ?? subject.slice(subject.search(/[^/\\]*$/));
}

/** The heading for a list of these: policy, variant or file. */
export function subjectTitle(subjects: readonly string[]): string {
  if (subjects.length === 0 || !subjects.every(isSubjectFile)) return "policy";
  return subjects.every((subject) => VARIANT.test(subject)) ? "variant" : "file";
}

/**
 * Names a run in headings, as "calm, policy abd, seed 3" or "calm, ./shop.sim.ts, variant careful, seed 3".
 */
export function runName({
  scenario,
  system,
  policy,
  seed,
}: Pick<Plan, "scenario" | "system" | "policy" | "seed">): string {
  const variant = policy === system ? "" : `, variant ${subjectName(policy)}`;
  const subject = isSubjectFile(system) ? `${system}${variant}` : `policy ${policy}`;
  return `${scenario}, ${subject}, seed ${seed}`;
}
