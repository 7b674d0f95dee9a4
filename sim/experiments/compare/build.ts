import type { Plan } from "../../engine/contract/plan.ts";
import { isSubjectFile, systemFileOf } from "../../engine/contract/subject-file.ts";
import type { Release } from "../../engine/contract/release.ts";

/** The release name that both builds get in a comparison, so that their plans are as similar as possible. */
const COMPARED = "compared";

/**
 * Adapts a plan so that it tests the given build. If the build is a folder, the cluster runs it as a release.
 * If it is a single file, it replaces the user's own system, service or policy.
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

/**
 * Returns the name under which to test the same system in the build at `path`. The variant suffix of
 * `subject` is kept, unless `path` has its own.
 */
export function subjectIn(path: string, subject: string): string {
  return systemFileOf(path) === path ? path + subject.slice(systemFileOf(subject).length) : path;
}

/** Whether a build is a single source file, rather than the folder of a package. */
export function isFile(path: string): boolean {
  return /\.[cm]?[jt]s$/.test(systemFileOf(path));
}
