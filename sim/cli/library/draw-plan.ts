import type { GivenInvariant } from "../../engine/registry/given-invariants.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { usualNames } from "../../engine/contract/invariant.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { subjectBaseName, subjectProblem } from "../../engine/contract/subject-text.ts";
import { didYouMean, oneOf, unknownName } from "../../engine/text/suggest.ts";
import type { System } from "../../engine/contract/system.ts";
import type { ReleasePaths } from "../../engine/contract/release.ts";
import { adaptedInvariants } from "../../engine/registry/adapted-scenario.ts";
import { findSubject, invariantsOf, namesOf } from "../../engine/registry/registry.ts";
import { type GivenSystem, systemGiven } from "../../engine/registry/given-system.ts";
import { withReleasesGiven } from "../../engine/registry/releases.ts";
import { cacheSystem } from "../../cache/cache.ts";
import { defaultPolicyOf, type ScenarioGiven, scenarioToDraw } from "../../campaign/testing/scenario-of.ts";
import { declarationsInThread, drawInThread } from "./draw-in-thread.ts";
import type { OwnSystem } from "../../engine/registry/custom/own-system.ts";
import { boundSystem } from "./system-object.ts";
import { registry } from "./registry.ts";
import { declarationsOf, preparePlan } from "../../engine/registry/prepare-plan.ts";
import { presentSubject } from "../../engine/contract/former-names.ts";

export interface DrawOptions {
  /** The seed, a non-negative integer. Default: 1. */
  readonly seed?: number | undefined;
  /**
   * The policy or variant to test, as for `cache-sim run --policy`. Default: the scenario's policy, or else
   * `abd`.
   */
  readonly policy?: string | undefined;
  /** The system under test, with its own hook points, operations and invariants. Default: the cache. */
  readonly system?: OwnSystem | GivenSystem | undefined;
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
    invariants: true,
    releases: true,
  });
  const { invariants, releases } = given;
  const system = boundSystem(given.system ?? cacheSystem);
  const seed = seedGiven(given.seed ?? 1);
  const drawn = withReleasesGiven(scenarioToDraw(scenario, registry), releases);
  const present = systemGiven(system, registry.systems);
  const named = given.policy ?? (system === cacheSystem ? defaultPolicyOf(drawn) : usualSubject(present));
  if (typeof named !== "string") throw new RangeError(`policy: expected its name, got ${shown(named)}`);
  const variant = present.policies.find(({ name }) => name === `${present.name}#${named}`);
  const policy = variant?.name ?? presentSubject(named, present.policies);
  const names = invariants?.flatMap((each) => (typeof each === "string" ? each : usualNames([each], "all")));
  const known = invariantsOf(registry, present).map(({ name }) => name);
  requireSubject(policy, present, drawn.cluster.replication);
  for (const invariant of invariants ?? []) {
    const isOwn = typeof invariant !== "string" && typeof invariant.check === "function";
    if (!isOwn) requireInvariant(typeof invariant === "string" ? invariant : invariant.name, known);
  }
  const isForeign = drawn.isShipped === true && drawn.invariants?.some((name) => !known.includes(name));
  const adapted =
    isForeign === true && present.name !== cacheSystem.name
      ? { ...drawn, invariants: adaptedInvariants(drawn, known) }
      : drawn;
  const checked = names ?? usualNames(invariantsOf(registry, present), drawn.monitors);
  const choice = { seed, policy, invariants: checked };
  const drawFor = (policies: System["policies"]): Plan =>
    preparePlan(adapted, { ...choice, system: { ...present, policies }, systems: registry.systems });
  const isUnloadedFile =
    present.name === cacheSystem.name &&
    isSubjectFile(subjectBaseName(policy)) &&
    declarationsOf(present, policy).name === undefined;
  if (!isUnloadedFile) return drawFor(present.policies);
  const request = { ...choice, system: present.name };
  if (system === cacheSystem)
    return drawInThread({ ...request, scenario: adapted }) ?? drawFor(present.policies);
  // The caller's system object has functions, so it cannot go to the thread that loads the policy file.
  const declared = declarationsInThread(request);
  return drawFor(declared === null ? present.policies : [...present.policies, declared]);
}

function usualSubject({ policies }: System): string {
  return policies.some(({ name }) => name === "abd") ? "abd" : (policies[0]?.name ?? "abd");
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
