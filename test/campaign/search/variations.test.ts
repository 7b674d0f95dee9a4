import { expect, test } from "vitest";
import { invariants, systems } from "../../../sim/cache/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { variedSeed } from "../../../sim/engine/plan/vary/varied-seed.ts";
import { namesOf, planOf } from "../../../sim/engine/registry/registry.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const registry = { systems, invariants };
const job = { scenario: { ...loadedScenario("small-worlds"), strategy: "guided" }, policy: "abd" };

const originals = Array.from({ length: 9 }, (_, index) => planOf(registry, job, 1 + index));
const pairs = Array.from({ length: 90 }, (_, index) => {
  const first = 1 + (index % 9);
  return {
    plan: originals[first - 1] as Plan,
    varied: planOf(registry, job, variedSeed(first, index / 90)),
  };
});

const textOf = (part: object): string => JSON.stringify(part);

/** What the first list has, and the second has not. */
function onlyIn<Part extends object>(parts: readonly Part[], others: readonly Part[]): Part[] {
  const known = new Set(others.map(textOf));
  return parts.filter((part) => !known.has(textOf(part)));
}

test("a mutated test plan is valid, and keeps the cluster, network and timing settings", () => {
  for (const { plan, varied } of pairs) {
    expect(checkPlan(varied, namesOf(registry))).toEqual([]);
    const worldOf = ({ cluster, network, timing, thresholds, changes }: Plan) => [
      cluster,
      network,
      timing,
      thresholds,
      changes,
    ];
    expect(worldOf(varied)).toEqual(worldOf(plan));
  }
});

test("mutating a test plan sometimes adds one operation of a new client, on a key that is in use", () => {
  const longer = pairs.filter(({ plan, varied }) => varied.operations.length > plan.operations.length);
  expect(longer.length).toBeGreaterThan(4);
  for (const { plan, varied } of longer) {
    const [client] = onlyIn(varied.clients, plan.clients);
    const added = onlyIn(varied.operations, plan.operations);
    expect(added.map((operation) => operation.client)).toEqual([client?.id]);
    expect(plan.operations.map(({ key }) => key)).toContain(added[0]?.key);
  }
});

test("varying a plan sometimes swaps a fault for a different one with the same trigger", () => {
  const stepOf = ({ startMs, when }: Plan["faults"][number]): string =>
    textOf({ startMs, ...when, lastsMs: 0 });
  const replaced = pairs.filter(({ plan, varied }) => {
    const [gone, added] = [onlyIn(plan.faults, varied.faults), onlyIn(varied.faults, plan.faults)];
    return added.length === 1 && added[0]?.when !== undefined && gone.map(stepOf).includes(stepOf(added[0]));
  });
  expect(replaced.length).toBeGreaterThan(2);
});

test("mutating a test plan sometimes combines its operations with the faults of another plan", () => {
  const crossed = pairs.filter(
    ({ plan, varied }) =>
      onlyIn(varied.faults, plan.faults).length > 5 && textOf(varied.operations) === textOf(plan.operations),
  );
  expect(crossed.length).toBeGreaterThan(2);
});
