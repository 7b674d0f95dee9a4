import { Arbitrary, type Random, Stream, toStringMethod, Value } from "fast-check";
import type { KnownNames } from "../../engine/plan/load/load-names.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { type Registry, namesOf, planOf } from "../../engine/registry/registry.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import { outputText } from "../../engine/files/output.ts";
import { planText } from "../../engine/plan/plan-text.ts";
import { type SearchPlace, smallerPlans } from "./smaller-plans.ts";

export interface ArbitraryPlanOptions {
  readonly registry: Registry;
  readonly scenario: Scenario;
  /** The policy to test, optionally with parameters, as for `cache-sim run --policy`. */
  readonly policy: string;
  /** The seeds that generate the plans. Default: any seed. */
  readonly seeds?: SeedRange | undefined;
}

const ANY_SEED: SeedRange = { first: 1, last: 2_147_483_647 };

/**
 * Generates whole plans from a scenario, as a campaign does. When a property fails, the plan shrinks: first
 * its operations, then faults, machines, choices, numbers and times. Every generated or shrunk plan can be
 * saved and replayed.
 *
 * @throws RangeError if there is no policy with that name
 */
export function arbitraryPlan({ registry, scenario, policy, seeds }: ArbitraryPlanOptions): Arbitrary<Plan> {
  const job = { scenario, policy };
  // Generate one plan now, so that a bad option is reported here rather than in the middle of a property.
  planOf(registry, job, seeds?.first ?? ANY_SEED.first);
  return new PlanArbitrary(namesOf(registry), (seed) => planOf(registry, job, seed), seeds ?? ANY_SEED);
}

class PlanArbitrary extends Arbitrary<Plan> {
  private readonly known: KnownNames;
  private readonly draw: (seed: number) => Plan;
  private readonly seeds: SeedRange;

  constructor(known: KnownNames, draw: (seed: number) => Plan, seeds: SeedRange) {
    super();
    this.known = known;
    this.draw = draw;
    this.seeds = seeds;
  }

  generate(random: Random): Value<Plan> {
    return new Value(printable(this.draw(random.nextInt(this.seeds.first, this.seeds.last))), null);
  }

  /** Lets fast-check also shrink plans that the user supplied as `examples`. */
  canShrinkWithoutContext(value: unknown): value is Plan {
    return typeof value === "object" && value !== null && "format" in value && "operations" in value;
  }

  shrink(plan: Plan, context: unknown): Stream<Value<Plan>> {
    const { known } = this;
    // Only a plan from `examples` has no context.
    const from = (context ?? null) as SearchPlace | null;
    function* values(): IterableIterator<Value<Plan>> {
      for (const { plan: smaller, place } of smallerPlans(plan, known, from)) {
        yield new Value(printable(smaller), place);
      }
    }
    return new Stream(values());
  }
}

/** Makes fast-check print a counterexample as the text of a plan file, with one line per operation. */
function printable(plan: Plan): Plan {
  return Object.defineProperty(plan, toStringMethod, {
    value: () => outputText(planText(plan)),
    enumerable: false,
  });
}
