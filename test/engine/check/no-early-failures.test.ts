import { expect, test } from "vitest";
import { noEarlyFailures } from "../../../sim/cache/invariants/no-early-failures.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { history, record } from "./history-builder.ts";

const roundTrips = { get: 1, set: 2, delete: 2, touch: 2, fill: 1 };

function early(line: string, plan: Partial<Plan> = {}): readonly string[] {
  const run = record(history(line));
  const found = noEarlyFailures.check({ ...run, plan: { ...run.plan, ...plan }, roundTrips });
  return found.map(({ summary }) => summary);
}

test("an operation that lacks answers has used all of its time", () => {
  expect(early("c1 get - 0..500!")).toEqual([]);
  expect(early("c1 get - 0..400!")).toEqual([
    "1 operation ended for want of answers before the deadline; the first was get c1#1 on n1 (0.000 to 400.000 ms) " +
      'of "k", which had time until 500.000 ms',
  ]);
});

test("or a quarter of the grace period, after which it may not ask any more", () => {
  expect(early("c1 get - 0..400!", { timing: { graceMs: 1600 } })).toEqual([]);
  expect(early("c1 get - 0..397!", { timing: { graceMs: 1600 } })).toHaveLength(1);
});

test.each<[string, string, Partial<Plan>]>([
  ["a load has its source", "c1 getOrLoad a 0..400!", {}],
  ["another error may come at any time", "c1 set a 0..400! error=store-full", {}],
  ["whoever has no room says so at once", "c1 set a 0..400!", { thresholds: { recordsMax: 4 } }],
])("%s", (_, line, plan) => {
  expect(early(line, plan)).toEqual([]);
});

test("a program that is told to end gives up what is under way", () => {
  const run = record(history("c1 get - 0..400!"));
  const faults: Plan["faults"] = [
    { kind: "rolling-restart", startMs: 399, endMs: 2000, machines: ["n1"], downMs: 10, graceMs: 300 },
  ];
  const check = (crashedMs: number) =>
    noEarlyFailures.check({
      ...run,
      plan: { ...run.plan, faults },
      crashedAtUs: new Map([["n1@1", crashedMs * 1000]]),
      roundTrips,
    });
  expect(check(600)).toEqual([]);
  expect(check(750)).toHaveLength(1);
});
