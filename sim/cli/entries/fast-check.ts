/** Generates whole plans as an arbitrary for fast-check (`cache-sim/fast-check`). */
import type { Arbitrary } from "fast-check";
import { type Harness, registryGiven } from "../library/registry.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import { arbitraryPlan } from "../../campaign/testing/plan-arbitrary.ts";
import { defaultPolicyOf, type ScenarioGiven, scenarioToDraw } from "../../campaign/testing/scenario-of.ts";
import { seedsOf } from "../../campaign/testing/seeds-of.ts";

export interface PlanArbitraryOptions {
  /** As for `cache-sim run --policy`. Default: the policy of your scenario, or else `abd`. */
  readonly policy?: string | undefined;
  /** The seeds from which plans are drawn: a number, counted from seed 1, or a range. Default: any. */
  readonly seeds?: number | SeedRange | undefined;
  /** The systems and invariants to choose from. Default: the cache and its invariants. */
  readonly harness?: Harness | undefined;
}

/**
 * Generates plans of a scenario. They shrink to what a failure needs: see `docs/simulator/test-runners.md`.
 *
 * @param scenario the path of a file, the name of one in `scenarios/`, or an object, either loaded or with
 *   the content of a file
 * @throws RangeError if there is no such scenario or policy
 */
export function planArbitrary(scenario: ScenarioGiven, options?: PlanArbitraryOptions): Arbitrary<Plan> {
  const given = optionsGiven("planArbitrary", options, { policy: true, seeds: true, harness: true });
  const registry = registryGiven(given.harness);
  const loaded = scenarioToDraw(scenario, registry);
  return arbitraryPlan({
    registry,
    scenario: loaded,
    policy: given.policy ?? defaultPolicyOf(loaded),
    seeds: given.seeds === undefined ? undefined : seedsOf(given.seeds),
  });
}
