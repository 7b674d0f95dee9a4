import type { Invariant } from "../contract/invariant.ts";
import { type NamedInvariant, normalizeInvariant } from "../contract/invariant-file.ts";
import type { System } from "../contract/system.ts";
import { named } from "../plan/given.ts";
import { shown } from "../plan/load/load-problem.ts";
import type { Registry } from "./registry.ts";

/** An invariant object, the name of a built-in invariant, or the path of an invariant file. */
export type GivenInvariant = Invariant | NamedInvariant | string;

/** @throws RangeError unless `given` is an array */
export function requireInvariantList(given: unknown): void {
  if (!Array.isArray(given)) throw new RangeError(`invariants: expected a list of them, got ${shown(given)}`);
}

/**
 * Whether an invariant is one of `known`. A modified copy, as in `{ ...linearizable, check }`, counts as its
 * original.
 */
const isAmong = (given: Pick<NamedInvariant, "name" | "summary">, known: readonly Invariant[]): boolean =>
  known.some(({ name, summary }) => name === given.name && summary === given.summary);

/** Looks up a name, or normalizes the user's object. @throws RangeError */
export function resolveInvariant(given: GivenInvariant, known: readonly Invariant[]): Invariant {
  const found = named("invariants", given as Invariant | string, known, "check");
  if (known.includes(found)) return found;
  const isConditional = isAmong(
    found,
    known.filter(({ isUnconditional }) => isUnconditional !== true),
  );
  return normalizeInvariant(found, !isConditional);
}

/**
 * Normalizes the invariants of a system object. An invariant that no policy lists applies to all policies.
 */
export function withNormalizedInvariants(system: System, known: readonly Invariant[]): System {
  if (system.invariants === undefined) return system;
  const listed = new Set(system.policies.flatMap(({ promises }) => promises));
  const invariants = system.invariants.map((each) =>
    listed.has(each.name) && !known.includes(each)
      ? normalizeInvariant(each, false)
      : resolveInvariant(each, known),
  );
  return { ...system, invariants };
}

/**
 * Adds invariants to a registry. Those that the user wrote are checked in every run.
 *
 * @param known the invariants that need no normalization
 * @throws RangeError
 */
export function withInvariants(
  registry: Registry,
  given: readonly GivenInvariant[],
  known: readonly Invariant[] = registry.invariants,
): Registry {
  if (given.length === 0) return registry;
  const resolved = given.map((each) => resolveInvariant(each, known));
  const own = resolved.filter((each) => !isAmong(each, known));
  return {
    ...registry,
    invariants: [...new Set([...resolved, ...registry.invariants])],
    alwaysChecked: [...(registry.alwaysChecked ?? []), ...own],
  };
}
