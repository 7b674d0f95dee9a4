import type { Plan } from "../../engine/contract/plan.ts";
import { isSubjectFile, systemFileOf } from "../../engine/contract/subject-file.ts";
import type { Release } from "../../engine/contract/release.ts";

/** What machines run in a comparison, whichever build it is: so the plans of both builds are alike. */
const COMPARED = "compared";

/**
 * The same plan for another build. A folder is a release of the system; a file takes the place of the user's own system, service
 * or policy.
 */
export function planWith(plan: Plan, build: Release): Plan {
  const { cluster, system, policy } = plan;
  const { path } = build;
  if (!isFile(path)) {
    return { ...plan, cluster: { ...cluster, release: COMPARED }, releases: { [COMPARED]: build } };
  }
  return {
    ...plan,
    policy: subjectIn(path, policy),
    ...(isSubjectFile(system) && { system: systemFileOf(path) }),
  };
}

/** The policy of a plan, as another file has it. The path of that file may name another variant. */
export function subjectIn(path: string, subject: string): string {
  return systemFileOf(path) === path ? path + subject.slice(systemFileOf(subject).length) : path;
}

/** Whether a build is the file of what is tested, and not the folder of a package. */
export function isFile(path: string): boolean {
  return /\.[cm]?[jt]s$/.test(systemFileOf(path));
}
