import { expect, test } from "vitest";
import type { RunRecord } from "../../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { rejectedOperations } from "../../../sim/engine/regressions/unfinished-operations.ts";
import { variationCountOf } from "../../../sim/engine/regressions/variations.ts";

const planWith = (saved: object, faults: object[] = []): Plan =>
  ({
    system: "cache",
    operations: [],
    invariants: [],
    cluster: { machines: ["n1"] },
    faults,
    regression: { expected: "passes", shape: ["buy ok"], ...saved },
  }) as unknown as Plan;

test.each([
  [{ foundBy: "cache-sim 0.2.0" }, 100],
  [{ foundBy: "cache-sim 0.2.0", variations: 0 }, 0],
  [{ foundBy: "cache-sim 0.2.0", kind: "bound" }, 0],
  [{}, 0],
])("a regression with %j gets %i variations", (saved, count) => {
  expect(variationCountOf(planWith(saved))).toBe(count);
});

test("a small plan is untested if its requests get 4xx from the start, unless that can be the fix", () => {
  const rejected = (faults: object[], statuses: Record<string, number>) => {
    const history = Object.entries(statuses).map(([f, status]) => ({ f, result: "ok", output: { status } }));
    return rejectedOperations(planWith({}, faults), { history } as unknown as RunRecord);
  };
  const faults = [{ kind: "crash" }];
  expect(rejected(faults, { buy: 404, audit: 200 })).toEqual([
    "buy got HTTP 404 (1 time) and never succeeded",
  ]);
  expect(rejected(faults, { buy: 201, audit: 404 })).toEqual([]);
  expect(rejected(faults, { remove: 200, buy: 404 })).toEqual([]);
  expect(rejected([], { buy: 400 })).toEqual([]);
});
