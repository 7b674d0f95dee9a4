import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { systemFileOf } from "../contract/subject-file.ts";
import {
  type Release,
  ReleaseError,
  type ReleasePaths,
  type Releases,
  releaseText,
} from "../contract/release.ts";
import { releaseNamesOf } from "../plan/scenario/release-names.ts";
import type { Scenario } from "../plan/scenario/scenario.ts";
import { didYouMean, oneOf } from "../text/suggest.ts";
import { releaseAt } from "./release-code.ts";

/**
 * Adds the releases that a scenario names, from their paths. If no path is given, an upgrade in the scenario
 * only restarts the machine.
 *
 * @throws ReleaseError if only some paths are given, or a release cannot be used
 */
export function withReleasePaths(scenario: Scenario, paths: ReleasePaths): Scenario {
  const names = releaseNamesOf(scenario);
  const missing = names.find((name) => !Object.hasOwn(paths, name));
  if (names.every((name) => !Object.hasOwn(paths, name))) return scenario;
  if (missing !== undefined) {
    throw new ReleaseError(
      `${scenario.name}: it needs ${names.join(" and ")}: add --release ${missing}=PATH`,
    );
  }
  const releases = names.map((name) => [name, releaseAt(paths[name] as string)]);
  return { ...scenario, releases: Object.fromEntries(releases) as Releases };
}

/** Like `withReleasePaths`, but also rejects release names that this scenario does not use. */
export function withReleasesGiven(scenario: Scenario, paths: ReleasePaths = {}): Scenario {
  requireReleaseNames(Object.keys(paths), releaseNamesOf(scenario));
  return withReleasePaths(scenario, paths);
}

/**
 * Replaces the paths of some releases of a plan.
 *
 * @throws ReleaseError if a path does not hold the build with which the plan was made
 */
export function movedReleases(releases: Releases, paths: ReleasePaths): Releases {
  requireReleaseNames(Object.keys(paths), Object.keys(releases));
  return Object.fromEntries(
    Object.entries(releases).map(([name, release]) => {
      const moved = { ...release, path: paths[name] ?? release.path };
      requireBuild(name, moved);
      return [name, moved];
    }),
  );
}

/** Rejects unknown release names, which would otherwise be ignored silently. */
export function requireReleaseNames(given: readonly string[], known: readonly string[]): void {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const expected =
    known.length === 0
      ? "no selected scenario or plan uses another release"
      : `expected ${oneOf("releases", known)}${didYouMean(unknown, known)}`;
  throw new ReleaseError(`--release ${unknown}: ${expected}`);
}

/** Throws `ReleaseError` if the path now contains another build, or nothing. */
export function requireBuild(name: string, release: Release): void {
  const { path } = release;
  const wanted = `release "${name}" is ${releaseText(release)}`;
  const advice = `give that build with --release ${name}=PATH`;
  if (!existsSync(resolve(systemFileOf(path)))) {
    throw new ReleaseError(`${wanted}, and there is no ${path} here: ${advice}`);
  }
  const found = releaseAt(path);
  if (found.content === release.content) return;
  throw new ReleaseError(`${wanted}, and ${path} has another one, ${releaseText(found)}: ${advice}`);
}
