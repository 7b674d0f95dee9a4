import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { namesOf, optionsFor, planOf } from "../../../sim/engine/registry/registry.ts";
import { planText } from "../../../sim/engine/plan/plan-text.ts";
import { planSize } from "../../../sim/engine/shrink/plan-size.ts";
import { systems } from "../../../sim/cache/index.ts";
import { arbitraryPlan } from "../../../sim/campaign/testing/plan-arbitrary.ts";
import { cuts, without } from "../../../sim/campaign/testing/cuts.ts";
import { loadedScenario } from "../../support/scenario-files.ts";
import { defined } from "../../support/defined.ts";

const registry = { systems, invariants };
const known = namesOf(registry);

function plansOf(scenario: string, policy = "abd") {
  return arbitraryPlan({ registry, scenario: loadedScenario(scenario), policy });
}

/** The plan that a property that fails whenever `fails` says so ends at. */
function smallest(arbitrary: fc.Arbitrary<Plan>, fails: (plan: Plan) => boolean, seed: number): Plan {
  const { counterexample } = fc.check(
    fc.property(arbitrary, (plan) => !fails(plan)),
    { seed, numRuns: 50 },
  );
  if (counterexample === null) throw new Error("no plan failed");
  return counterexample[0];
}

const problemsOf = (plan: Plan) => {
  const loaded = loadPlan(planText(plan), "plan.json", known);
  return loaded.ok ? [] : loaded.problems;
};

describe.each(["partition-heal", "everything", "drain-node", "torn-journal", "zone-outage"])(
  "fast-check plans for %s",
  (scenario) => {
    test("are valid, and so is every shrink candidate", () => {
      const tried: Plan[] = [];
      let asked = 0;
      // As good as any property: fails in no order that a plan would suggest.
      smallest(
        plansOf(scenario),
        (plan) => {
          tried.push(plan);
          return asked++ % 3 < 2;
        },
        7,
      );
      expect(tried.length).toBeGreaterThan(20);
      for (const plan of tried) expect(problemsOf(plan)).toEqual([]);
    });
  },
);

test("a fast-check plan shrinks to only the operation and fault that its failure needs", () => {
  const isBad = ({ operations, faults }: Plan): boolean =>
    operations.some(({ f }) => f === "delete") && faults.some(({ kind }) => kind === "partition");
  const { operations, faults, cluster, clients } = smallest(plansOf("everything"), isBad, 3);
  expect(operations.map(({ f }) => f)).toEqual(["delete"]);
  expect(faults.map(({ kind }) => kind)).toEqual(["partition"]);
  expect(clients).toHaveLength(1);
  expect(cluster.machines.length).toBeLessThanOrEqual(2);
});

test("a fast-check shrink step never makes a plan larger", () => {
  const start = planOf(registry, { scenario: loadedScenario("crash-restart"), policy: "abd" }, 11);
  const arbitrary = plansOf("crash-restart");
  const size = planSize(start);
  for (const { value } of arbitrary.shrink(start, null)) {
    const smaller = planSize(value);
    for (const part of ["operations", "faults", "machines", "clients", "detours", "endMs"] as const) {
      expect(smaller[part]).toBeLessThanOrEqual(size[part]);
    }
  }
});

test("shrinking resumes at the reduction that last succeeded", () => {
  const arbitrary = plansOf("partition-heal");
  const [plan] = fc.sample(arbitrary, { seed: 1, numRuns: 1 }) as [Plan];
  const withoutFaults = [...arbitrary.shrink(plan, undefined).take(2000)].find(
    ({ value }) => value.faults.length === 0,
  );
  const { value, context } = defined(withoutFaults);
  const [next] = arbitrary.shrink(value, context).take(1);
  // Operations are removed before faults, so a search that started again would remove some.
  expect(defined(next).value.operations).toHaveLength(plan.operations.length);
});

test("a plan passed as a fast-check example can be shrunk", () => {
  const arbitrary = plansOf("partition-heal");
  const start = planOf(registry, { scenario: loadedScenario("partition-heal"), policy: "abd" }, 1);
  expect(arbitrary.canShrinkWithoutContext(start)).toBe(true);
  expect(arbitrary.canShrinkWithoutContext({})).toBe(false);
  const { counterexample } = fc.check(
    fc.property(arbitrary, (plan) => plan.operations.length < 2),
    { examples: [[start]], numRuns: 1 },
  );
  expect(counterexample?.[0]?.operations).toHaveLength(2);
});

test("a counterexample is printed as a plan that one can save", () => {
  const { counterexample } = fc.check(
    fc.property(plansOf("calm"), () => false),
    { numRuns: 1, endOnFailure: true },
  );
  expect(loadPlan(fc.stringify(counterexample?.[0]), "printed.json", known).ok).toBe(true);
});

test("the same fast-check seed gives the same plans, with seeds in the requested range", () => {
  const scenario = loadedScenario("calm");
  const arbitrary = arbitraryPlan({ registry, scenario, policy: "abd", seeds: { first: 5, last: 6 } });
  const sample = (): string[] => fc.sample(arbitrary, { seed: 1, numRuns: 10 }).map(planText);
  expect(sample()).toEqual(sample());
  expect(new Set(fc.sample(arbitrary, 30).map(({ seed }) => seed))).toEqual(new Set([5, 6]));
});

test("the plan arbitrary throws for an unknown policy before any property runs", () => {
  expect(() => plansOf("calm", "no-such")).toThrow('no policy is called "no-such"');
});

test("fast-check finds naive's linearizability violation and shrinks it to at most five operations", async () => {
  const invariant = "linearizable";
  const { counterexample } = await fc.check(
    fc.asyncProperty(plansOf("partition-heal", "naive"), async (drawn) => {
      const plan = { ...drawn, invariants: [invariant] };
      return (await run(plan, optionsFor(registry, plan))).violations.length === 0;
    }),
    { seed: 4, numRuns: 100 },
  );
  const size = planSize(counterexample?.[0] as Plan);
  expect(size.operations).toBeLessThanOrEqual(5);
  expect(size.faults).toBeLessThanOrEqual(1);
});

describe("cuts (the ranges that shrinking tries to remove)", () => {
  test("remove the whole list first, then halves from the end, down to single items", () => {
    const seen = [...cuts(4, null)].map((cut) => without([1, 2, 3, 4], cut).join(""));
    expect(seen).toEqual(["", "12", "34", "123", "124", "134", "234"]);
  });

  test("continue from the last successful removal, and then try smaller ranges", () => {
    // Of 1 to 4, the half 3 4 was left out: 1 2 is left.
    const seen = [...cuts(2, { size: 2, end: 4 })].map((cut) => without([1, 2], cut).join(""));
    expect(seen).toEqual(["", "1", "2"]);
  });

  test("are empty for an empty list", () => {
    expect([...cuts(0, null)]).toEqual([]);
  });
});
