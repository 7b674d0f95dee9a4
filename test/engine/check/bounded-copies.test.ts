import { expect, test } from "vitest";
import { nearCopies } from "../../../sim/cache/invariants/bounded-copies.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { history, record } from "./history-builder.ts";

/** A read of a near copy, which is an operation of the cache's own. */
function near(value: string | null, callMs: number): Operation {
  const [get] = history(`c9 get ${value ?? "-"} ${callMs}..${callMs + 1}`) as [Operation];
  return { ...get, machine: "n9", kind: "call", f: "near", output: value };
}

function problemsOf(read: Operation, ...lines: readonly string[]) {
  return nearCopies.check(record([...history(...lines), read])).map(({ summary }) => summary);
}

test("reports a near-cache read of a value that was replaced longer ago than the staleness limit", () => {
  expect(problemsOf(near("a", 900), "c1 set a 0..1", "c2 set b 2..3")).toEqual([
    'c9#1 read a value of "k" that had been replaced for 897.000 ms',
  ]);
  expect(problemsOf(near("a", 100), "c1 set a 0..1", "c2 set b 2..3")).toEqual([]);
});

test("accepts a near-cache read of a write with an unknown outcome, since that write could have taken effect late", () => {
  expect(problemsOf(near("a", 900), "c1 set a 0..1?", "c2 set b 2..3")).toEqual([]);
});

test("allows a near-cache miss after a write only if eviction is enabled", () => {
  const run = record([...history("c1 set a 0..1"), near(null, 900)]);
  const evicting = { ...run, plan: cachePlan({ thresholds: { stubsMax: 10 } }) };
  expect([run, evicting].map((each) => nearCopies.check(each).length)).toEqual([1, 0]);
});

test("reports a stale near-cache read even if eviction is enabled", () => {
  const run = record([...history("c1 set a 0..1", "c2 set b 2..3"), near("a", 900)]);
  const evicting = { ...run, plan: cachePlan({ thresholds: { stubsMax: 10 } }) };
  expect(nearCopies.check(evicting)).toHaveLength(1);
});

test("counts the time that the reader was paused towards the staleness limit", () => {
  const run = record([...history("c1 set a 0..1", "c2 set b 2..3"), near("a", 900)]);
  const paused = { ...run, ownTimeUs: () => 50_000 };
  expect(nearCopies.check({ ...paused, clockTimeUs: run.ownTimeUs })).toHaveLength(1);
});

test("reports a near-cache read older than a value that its own machine wrote or read", () => {
  const read = near("a", 100);
  const [first, second, seen] = history("c1 set a 0..1", "c2 set b 2..3", "c3 get b 10..11") as Operation[];
  const problems = (...before: readonly (Operation | undefined)[]): number =>
    nearCopies.check(record([...before.flatMap((each) => each ?? []), read])).length;
  expect(problems(first, second, seen)).toBe(0);
  expect(problems(first, second && { ...second, machine: "n9" })).toBe(1);
  expect(problems(first, second, seen && { ...seen, machine: "n9" })).toBe(1);
  // It was not confirmed by then.
  expect(problems(first, second && { ...second, returnUs: 50_000 }, seen && { ...seen, machine: "n9" })).toBe(
    0,
  );
});
