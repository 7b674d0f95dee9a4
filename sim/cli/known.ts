import { isSubjectFile } from "../engine/contract/subject-file.ts";
import { type KnownNames, withoutOwn } from "../engine/plan/load/load-names.ts";
import {
  isSameSubject,
  presentSubjects,
  subjectBaseName,
  subjectProblem,
} from "../engine/contract/subject-text.ts";
import { readScenario } from "../engine/plan/load/load-file.ts";
import { didYouMean, oneOf } from "../engine/text/suggest.ts";
import { visible } from "../campaign/report/text/visible.ts";
import type { Job } from "../engine/registry/job.ts";
import { type Registry, namesFor, namesOf } from "../engine/registry/registry.ts";
import { invariants, loaders, systems } from "./library/systems.ts";
import { problemLines, UsageError } from "./usage-error.ts";

/** What the command line works with. */
export const registry: Registry = { systems, invariants, loaders };

export const policies = systems.flatMap((system) => system.policies);

const policyNames = presentSubjects(policies).map(({ name }) => name);

/** The shipped policies that give guarantees. A search for bugs of the cache needs all of them. */
export const soundPolicies: readonly string[] = presentSubjects(policies)
  .filter(({ promises }) => promises.length > 0)
  .map(({ name }) => name);

/** The names that files may use. */
export const knownNames: KnownNames = namesOf(registry);

/**
 * The names that a scenario may use with these policies. Those of a system's file are only known when it is
 * loaded: see `requireNames`.
 */
export function namesWith(policies: readonly string[]): KnownNames {
  return policies.some((policy) => isSubjectFile(subjectBaseName(policy)))
    ? withoutOwn(knownNames)
    : knownNames;
}

/**
 * Checks the names in the user's own scenarios against those of the systems that have been loaded.
 *
 * @throws UsageError
 */
export function requireNames(jobs: readonly (Job & { readonly file: string })[], loaded: Registry): void {
  const problems = jobs
    .filter(({ scenario }) => scenario.isShipped !== true)
    .flatMap(({ file, scenario, policy }) => {
      const mayBeUnchecked = [policy, ...(scenario.policies ?? [])].some((each) =>
        isSubjectFile(subjectBaseName(each)),
      );
      return mayBeUnchecked ? problemLines(readScenario(file, namesFor(loaded, policy))) : [];
    });
  if (problems.length > 0) throw new UsageError([...new Set(problems)]);
}

/**
 * Nothing when the policy is known, or is a file of the user's; otherwise a line that says what could be meant.
 *
 * @param place where the name was given
 * @param replication of the scenario, where it is known
 */
export function subjectProblems(place: string, policy: string, replication: number | null = null): string[] {
  const problem = subjectProblem(policy, policies, replication);
  if (problem !== null) return [visible(`${place}: ${problem}`)];
  const name = subjectBaseName(policy);
  if (isSubjectFile(name) || policyNames.some((known) => isSameSubject(known, name))) return [];
  const meant = didYouMean(name, policyNames);
  return [visible(`${place}: expected ${oneOf("policies", policyNames)}, got "${name}"${meant}`)];
}
