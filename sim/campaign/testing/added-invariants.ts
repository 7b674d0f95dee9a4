/** The `invariants` option of `simTest` and `runPlan`, which adds to the invariants of a plan. */
import { isInvariantObject } from "../../engine/contract/invariant-file.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import {
  type GivenInvariant,
  requireInvariantList,
  withInvariants,
} from "../../engine/registry/given-invariants.ts";
import type { Registry } from "../../engine/registry/registry.ts";

export interface AddedInvariants {
  readonly registry: Registry;
  readonly names: readonly string[];
}

/** Registers the invariant objects among `given`. @throws RangeError if the option is malformed */
export function addInvariants(among: Registry, given: readonly GivenInvariant[] = []): AddedInvariants {
  requireInvariantList(given);
  const objects = given.filter((each) => typeof each !== "string");
  const registry = withInvariants(among, objects);
  return { registry, names: given.map((each) => (typeof each === "string" ? each : each.name)) };
}

export function withInvariantNames(plan: Plan, names: readonly string[]): Plan {
  return names.length === 0 ? plan : { ...plan, invariants: [...new Set([...plan.invariants, ...names])] };
}

/** The command line cannot load an invariant object, and would reject a saved plan that names one. */
export function withoutInvariantObjects(plan: Plan, { invariants }: Registry): Plan {
  const objects = new Set(invariants.filter(isInvariantObject).map(({ name }) => name));
  return { ...plan, invariants: plan.invariants.filter((name) => !objects.has(name)) };
}
