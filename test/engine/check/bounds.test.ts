import { expect, test } from "vitest";
import { bounds } from "../../../sim/engine/check/invariants/bounds.ts";
import { createCounterLog, type Gauge } from "../../../sim/engine/contract/counter-log.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { record } from "./history-builder.ts";

function summariesOf(...levels: readonly number[]): readonly string[] {
  const accounts = createCounterLog();
  levels.forEach((level, index) => {
    const gauges = (): Gauge[] => [{ name: "records", level, max: 10 }];
    accounts.look("n1", 1, { gauges }, index * 1000);
  });
  return bounds.check(record([], { accounts: accounts.incarnations() })).map(({ summary }) => summary);
}

test("accepts a resource count that equals its limit", () => {
  expect(summariesOf(0, 10, 9)).toEqual([]);
});

test("reports a node's peak record count if it exceeded the limit at any time", () => {
  expect(summariesOf(0, 11, 13, 9, 12)).toEqual([
    "n1, in life 1, had 13 records at 2.000 ms; its bound is 10",
  ]);
});

test("reports a resource count of NaN as exceeding its limit", () => {
  expect(summariesOf(Number.NaN)).toHaveLength(1);
});

const plan = cachePlan({
  operations: [
    { id: "a", client: "c1", atMs: 10, f: "set", key: "k", input: { value: "v" } },
    { id: "b", client: "c1", atMs: 20, f: "set", key: "l", input: { value: "w" } },
    { id: "c", client: "c1", atMs: 100, f: "get", key: "k" },
  ],
});

/** The cache, with another bound for its records. */
function withBound(recordsMax: number): System {
  return {
    ...cacheSystem,
    boot(machine, of) {
      const node = cacheSystem.boot(machine, of);
      const gauges = (): readonly Gauge[] =>
        (node.gauges?.() ?? []).map((gauge) =>
          gauge.name === "records" ? { ...gauge, max: recordsMax } : gauge,
        );
      return { ...node, gauges };
    },
  };
}

test("a run reports each machine that holds more records than its bound", async () => {
  const within = await run(plan, { system: withBound(2), invariants: [bounds] });
  expect(within.violations).toEqual([]);
  expect(
    within.record.accounts.map(({ peaks }) => peaks.find(({ name }) => name === "records")?.level),
  ).toEqual([2, 2, 2]);
  const beyond = await run(plan, { system: withBound(1), invariants: [bounds] });
  expect(beyond.violations).toHaveLength(3);
  expect(beyond.violations[0]?.summary).toMatch(
    /^n\d, in life 1, had 2 records at [\d.]+ ms; its bound is 1$/,
  );
});

test("a run records peak resource counts during the workload, not only at its end", async () => {
  const { record: finished } = await run(plan, { system: withBound(1), invariants: [bounds] });
  const peaks = finished.accounts.flatMap((life) => life.peaks.filter(({ name }) => name === "records"));
  expect(peaks.some(({ atUs }) => atUs < 1_000_000 && atUs < finished.endUs)).toBe(true);
});

test("a machine that exceeds its record limit and then crashes is still reported", async () => {
  const crashed = await run(
    {
      ...plan,
      faults: [{ kind: "crash", startMs: 200, endMs: 400, machine: "n1" }],
    },
    { system: withBound(1), invariants: [bounds] },
  );
  expect(crashed.record.crashedAtUs.has("n1@1")).toBe(true);
  expect(crashed.violations.map(({ summary }) => summary)).toContainEqual(
    expect.stringContaining("n1, in life 1, had 2 records"),
  );
});
