import type { GivenInvariant } from "../../engine/registry/given-invariants.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { usualNames } from "../../engine/contract/invariant.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { type AnyPlan as Plan, withFormerNames } from "../../engine/contract/former-plan.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { subjectBaseName, subjectProblem } from "../../engine/contract/subject-text.ts";
import { didYouMean, oneOf, unknownName } from "../../engine/text/suggest.ts";
import type { System } from "../../engine/contract/system.ts";
import type { ReleasePaths } from "../../engine/contract/release.ts";
import { adaptedInvariants } from "../../engine/registry/adapted-scenario.ts";
import { findSubject, invariantsOf, namesOf } from "../../engine/registry/registry.ts";
import { type GivenSystem, systemGiven, workloadGiven } from "../../engine/registry/given-system.ts";
import { withReleasesGiven } from "../../engine/registry/releases.ts";
import { cacheSystem, createCacheSystem } from "../../cache/cache.ts";
import { defaultPolicyOf, type ScenarioGiven, scenarioToDraw } from "../../campaign/testing/scenario-of.ts";
import { drawInThread } from "./draw-in-thread.ts";
import { registry } from "./registry.ts";
import { preparePlan } from "../../engine/registry/prepare-plan.ts";

export interface DrawOptions {
  /** The seed, a non-negative integer. Default: 1. */
  readonly seed?: number | undefined;
  /** The policy to test, as for `cache-sim run --policy`. Default: the scenario's policy, or else `abd`. */
  readonly policy?: string | undefined;
  /**
   * The system under test. Default: the cache. A system object supplies its own hook points, operations and
   * invariants. If you give only a name, pass those that the plan needs separately.
   */
  readonly system?: GivenSystem | string | undefined;
  readonly hooks?: GivenSystem["hooks"];
  readonly workload?: GivenSystem["workload"];
  /** The invariants to check, unless the scenario names its own. Default: all of the system's invariants. */
  readonly invariants?: readonly GivenInvariant[] | undefined;
  /** The folder of each other release that the scenario names, such as `{ old: "../old-release" }`. */
  readonly releases?: ReleasePaths | undefined;
}

/**
 * Generates a plan from a scenario, as a campaign does. The same scenario and options always give the same
 * plan.
 *
 * @param scenario a file path, the name of a scenario in `scenarios/`, a loaded scenario, or an object with
 * the contents of a file
 * @throws RangeError for an invalid scenario or an unknown name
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
  const replaced = {
    workload: workloadGiven(given.workload, present.name) ?? present.workload,
    ...(given.hooks !== undefined && { hooks: given.hooks }),
  };
  // If the system is given only by name, its invariants are unknown, so trust the caller's list.
  const available = typeof system === "string" ? (names ?? known) : known;
  const isForeign = drawn.isShipped === true && drawn.invariants?.some((name) => !available.includes(name));
  const adapted =
    isForeign === true && present.name !== cacheSystem.name
      ? { ...drawn, invariants: adaptedInvariants(drawn, available) }
      : drawn;
  const checked = names ?? usualNames(invariantsOf(registry, present), drawn.monitors);
  // A built-in scenario cannot be adapted to a system that is given only by name.
  const prepared = typeof system === "string" ? { ...adapted, isShipped: false } : adapted;
  const { systems } = registry;
  const choice = { seed, policy, invariants: checked };
  const drawFor = (base: System): Plan =>
    withFormerNames(preparePlan(prepared, { ...choice, system: { ...base, ...replaced }, systems }));
  if (system !== cacheSystem || !isSubjectFile(subjectBaseName(policy))) return drawFor(present);
  const request = { ...choice, system: present.name };
  if ((given.hooks ?? given.workload) === undefined) {
    const plan = drawInThread({ ...request, scenario: prepared });
    return plan === null ? drawFor(present) : withFormerNames(plan);
  }
  // A workload has functions, which cannot be sent to the thread that loads the policy.
  const declared = drawInThread({ ...request, scenario: null });
  return drawFor(declared === null ? present : createCacheSystem([declared]));
}

/** A placeholder for a system that is given only by name. Its clients perform the cache's operations. */
function named(name: string): System {
  const { hooks: _unknown, ...others } = cacheSystem;
  return { ...others, name };
}

function usualSubject(system: GivenSystem | string): string {
  if (typeof system === "string" || system.policies.some(({ name }) => name === "abd")) return "abd";
  return system.policies[0]?.name ?? "abd";
}

/**
 * Validates a seed. Accepts a numeric string too, because the seed may come from a program's command line.
 */
function seedGiven(given: unknown): number {
  const seed = typeof given === "string" && /^\d+$/.test(given) ? Number(given) : given;
  if (typeof seed === "number" && Number.isSafeInteger(seed) && seed >= 0) return seed;
  throw new RangeError(`seed: expected a whole number, zero or more, got ${shown(given)}`);
}

/**
 * Validates a policy name. A policy from a user's file is not checked here: its problems are reported when
 * the plan runs.
 */
function requireSubject(policy: string, system: System, replication: number): void {
  if (typeof policy !== "string") throw new RangeError(`policy: expected its name, got ${shown(policy)}`);
  const name = subjectBaseName(policy);
  if (isSubjectFile(name) && system.withPolicy !== undefined) return;
  const problem = subjectProblem(policy, system.policies, replication);
  if (problem !== null) throw new RangeError(`policy: ${problem}`);
  if (findSubject([system], policy) !== undefined) return;
  const { policies } = namesOf({ systems: [system], invariants: [] });
  throw new RangeError(`policy: ${unknownName("policies", name, policies)}`);
}

function requireInvariant(name: string, known: readonly string[]): void {
  if (known.includes(name) || isInvariantFile(name)) return;
  throw new RangeError(
    `invariants: expected ${oneOf("invariants", known)}, got ${shown(name)}${didYouMean(name, known)}`,
  );
}
