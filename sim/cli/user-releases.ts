import type { Plan } from "../engine/contract/plan.ts";
import { type Release, ReleaseError, type ReleasePaths } from "../engine/contract/release.ts";
import { releaseNamesOf } from "../engine/plan/scenario/release-names.ts";
import type { Scenario } from "../engine/plan/scenario/scenario.ts";
import { releaseAt } from "../engine/registry/release-code.ts";
import { movedReleases, requireReleaseNames, withReleasePaths } from "../engine/registry/releases.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { asUsageError, UsageError } from "./usage-error.ts";
import { relativePath } from "./user-subjects.ts";

export type GivenReleases = readonly (readonly [name: string, path: string])[];

/**
 * Fills the given release paths into the scenarios. Throws a UsageError for an unusable release or an unused
 * name.
 */
export function withGivenReleases(
  scenarios: readonly Scenario[],
  given: GivenReleases = [],
  cwd: string,
): Scenario[] {
  const paths = pathsFrom(given, cwd);
  return asUsageError(ReleaseError, () => {
    requireReleaseNames(Object.keys(paths), [...new Set(scenarios.flatMap(releaseNamesOf))]);
    return scenarios.map((scenario) => withReleasePaths(scenario, paths));
  });
}

/**
 * Returns the plan with its release paths updated from `--release`. Throws a UsageError if a path holds a
 * different build.
 */
export function withMovedReleases(plan: Plan, given: GivenReleases = [], cwd: string): Plan {
  const releases = asUsageError(ReleaseError, () =>
    movedReleases(plan.releases ?? {}, pathsFrom(given, cwd)),
  );
  return plan.releases === undefined ? plan : { ...plan, releases };
}

/** The build at a path. Throws a UsageError if there is none. */
export function requireBuildAt(path: string): Release {
  return asUsageError(ReleaseError, () => releaseAt(path));
}

/** Returns a note for each scenario that is meant to mix releases, but was given none. */
export function releaseRemarks(scenarios: readonly Scenario[]): string[] {
  return [...new Set(scenarios)].flatMap((scenario) => {
    const [name] = releaseNamesOf(scenario);
    if (name === undefined || scenario.releases !== undefined) return [];
    const advice = `--release ${name}=PATH adds a second release`;
    return [visible(`${scenario.name}: all machines run this release; ${advice}`)];
  });
}

function pathsFrom(given: GivenReleases, cwd: string): ReleasePaths {
  const names = given.map(([name]) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw new UsageError(`--release ${twice}: it was given twice`);
  return Object.fromEntries(given.map(([name, path]) => [name, relativePath(path, cwd)]));
}
