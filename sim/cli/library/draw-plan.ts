import type { GivenInvariant } from "../../engine/registry/given-invariants.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { usualNames } from "../../engine/contract/invariant.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { type AnyPlan as Plan, withFormerNames } from "../../engine/contract/former-plan.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { subjectBaseName, subjectProblem } from "../../engine/contract/subject-text.ts";
import { didYouMean, oneOf } from "../../engine/text/suggest.ts";
import type { System } from "../../engine/contract/system.ts";
import type { ReleasePaths } from "../../engine/contract/release.ts";
import { adaptedInvariants } from "../../engine/registry/adapted-scenario.ts";
import { findSubject, invariantsOf, namesOf } from "../../engine/registry/registry.ts";
import { type GivenSystem, systemGiven, workloadGiven } from "../../engine/registry/given-system.ts";
import { withReleasesGiven } from "../../engine/registry/releases.ts";
import { cacheSystem } from "../../cache/cache.ts";
import { defaultPolicyOf, type ScenarioGiven, scenarioToDraw } from "../../campaign/testing/scenario-of.ts";
import { registry } from "./registry.ts";
import { preparePlan } from "../../engine/registry/prepare-plan.ts";

export interface DrawOptions {
  /** A whole number, zero or more. Default: 1. */
  readonly seed?: number | undefined;
  /** As for `cache-sim run --policy`. Default: the policy of your scenario, or else `abd`. */
  readonly policy?: string | undefined;
  /**
   * Default: the cache. A system object brings its hook points, its operations and its invariants. A name
   * alone brings none of them, so pass those that the plan needs.
   */
  readonly system?: GivenSystem | string | undefined;
  readonly hooks?: GivenSystem["hooks"];
  readonly workload?: GivenSystem["workload"];
  /** The invariants to check, unless the scenario names some. Default: all those of the system. */
  readonly invariants?: readonly GivenInvariant[] | undefined;
  /** The folder of each other release that the scenario names, such as `{ old: "../old-release" }`. */
  readonly releases?: ReleasePaths | undefined;
}

/**
 * Draws an exact plan from a scenario, like a campaign does. The same scenario and options give the same
 * plan.
 *
 * @param scenario the path of a file, the name of one in `scenarios/`, or an object, either loaded or with
 *   the content of a file
 * @throws RangeError for a scenario that cannot be used, and for unknown names
 */
export function drawPlan(scenario: ScenarioGiven, options?: DrawOptions): Plan {
  const given = optionsGiven("drawPlan", options, {
    seed: true,
    policy: true,
    system: true,
    hooks: true,
    workload: true,
    invariants: true,
    releases: true,
  });
  const { system = cacheSystem, invariants, releases } = given;
  const seed = seedGiven(given.seed ?? 1);
  const drawn = withReleasesGiven(scenarioToDraw(scenario, registry), releases);
  const policy = given.policy ?? (system === cacheSystem ? defaultPolicyOf(drawn) : usualSubject(system));
  const names = invariants?.flatMap((each) => (typeof each === "string" ? each : usualNames([each], "all")));
  const present = typeof system === "string" ? named(system) : systemGiven(system, registry.systems);
  const known = invariantsOf(registry, present).map(({ name }) => name);
  if (typeof system !== "string") {
    requireSubject(policy, present, drawn.cluster.replication);
    for (const invariant of invariants ?? []) {
      const isOwn = typeof invariant !== "string" && typeof invariant.check === "function";
      if (!isOwn) requireInvariant(typeof invariant === "string" ? invariant : invariant.name, known);
    }
  }
  const chosen = {
    ...present,
    workload: workloadGiven(given.workload, present.name) ?? present.workload,
    ...(given.hooks !== undefined && { hooks: given.hooks }),
  };
  // A name alone does not say which invariants the system has.
  const available = typeof system === "string" ? (names ?? known) : known;
  const isForeign = drawn.isShipped === true && drawn.invariants?.some((name) => !available.includes(name));
  const adapted =
    isForeign === true && present.name !== cacheSystem.name
      ? { ...drawn, invariants: adaptedInvariants(drawn, available) }
      : drawn;
  const checked = names ?? usualNames(invariantsOf(registry, present), drawn.monitors);
  // A shipped scenario cannot be adapted to a system of which only the name is known.
  const prepared = typeof system === "string" ? { ...adapted, isShipped: false } : adapted;
  const { systems } = registry;
  return withFormerNames(
    preparePlan(prepared, { seed, system: chosen, systems, policy, invariants: checked }),
  );
}

/** If only the name of a system is known, its clients perform the operations of the cache. */
function named(name: string): System {
  const { hooks: _unknown, ...others } = cacheSystem;
  return { ...others, name };
}

function usualSubject(system: GivenSystem | string): string {
  if (typeof system === "string" || system.policies.some(({ name }) => name === "abd")) return "abd";
  return system.policies[0]?.name ?? "abd";
}

/** The seed may be a text from the command line of a program. */
function seedGiven(given: unknown): number {
  const seed = typeof given === "string" && /^\d+$/.test(given) ? Number(given) : given;
  if (typeof seed === "number" && Number.isSafeInteger(seed) && seed >= 0) return seed;
  throw new RangeError(`seed: expected a whole number, zero or more, got ${shown(given)}`);
}

/** The policies in a file are only known when the plan runs. */
function requireSubject(policy: string, system: System, replication: number): void {
  if (typeof policy !== "string") throw new RangeError(`policy: expected its name, got ${shown(policy)}`);
  const name = subjectBaseName(policy);
  if (isSubjectFile(name) && system.withPolicy !== undefined) return;
  const problem = subjectProblem(policy, system.policies, replication);
  if (problem !== null) throw new RangeError(`policy: ${problem}`);
  if (findSubject([system], policy) !== undefined) return;
  const { policies } = namesOf({ systems: [system], invariants: [] });
  throw new RangeError(
    `policy: expected ${oneOf("policies", policies)}, got "${name}"${didYouMean(name, policies)}`,
  );
}

function requireInvariant(name: string, known: readonly string[]): void {
  if (known.includes(name) || isInvariantFile(name)) return;
  throw new RangeError(
    `invariants: expected ${oneOf("invariants", known)}, got ${shown(name)}${didYouMean(name, known)}`,
  );
}
