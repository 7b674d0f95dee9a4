import { expect, test } from "vitest";
import { excuses } from "../../../sim/cache/invariants/excuses.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { history, record } from "./history-builder.ts";

function summariesOf(atMs: number, parts: Partial<Plan>): readonly string[] {
  const run = record(history());
  const plan = { ...run.plan, policy: "async-primary", ...parts };
  const given = [{ probe: "took-over-part", atUs: atMs * 1000 }];
  return excuses.check({ ...run, plan, excuses: given }).map(({ summary }) => summary);
}

test("reports a policy that waives its guarantees although no fault has occurred", () => {
  expect(summariesOf(500, {})).toEqual([
    'async-primary gave up promises at 500.000 ms ("took-over-part"), and nothing had gone wrong before',
  ]);
  expect(excuses.check(record(history()))).toEqual([]);
});

test("allows waiving guarantees only after a fault has begun", () => {
  const faults: Plan["faults"] = [{ kind: "crash", startMs: 400, endMs: 450, machine: "n1" }];
  expect(summariesOf(500, { faults })).toEqual([]);
  expect(summariesOf(300, { faults })).toHaveLength(1);
});

test("a policy is reported if it waives its guarantees merely because two membership changes came close together", () => {
  const changes = [
    { atMs: 100, add: ["s1"] },
    { atMs: 150, add: ["s2"] },
  ];
  expect(summariesOf(500, { changes })).toHaveLength(1);
});

test("a failover is reported as unexplained if the only fault ended long before or affected just the origin database", () => {
  const pause: Plan["faults"] = [{ kind: "pause", startMs: 400, endMs: 450, machine: "n1" }];
  expect(summariesOf(5000, { faults: pause })).toEqual([]);
  expect(summariesOf(20_000, { faults: pause })).toEqual([
    expect.stringContaining("which none of the earlier faults explains"),
  ]);
  expect(summariesOf(500, { faults: [{ kind: "origin-outage", startMs: 400, endMs: 600 }] })).toHaveLength(1);
});

test("lost memory is not accepted as an excuse for a node with a write-ahead log unless it crashed", () => {
  const run = record(history(), { faults: [{ kind: "pause", startMs: 400, endMs: 450, machine: "n1" }] });
  const cluster = { ...run.plan.cluster, durability: "journal" } as const;
  const plan = { ...run.plan, policy: "async-primary", cluster };
  const lost = { ...run, plan, excuses: [{ probe: "memory-lost", atUs: 500_000 }] };
  expect(excuses.check(lost)).toHaveLength(1);
  expect(excuses.check({ ...lost, crashedAtUs: new Map([["n1@1", 450_000]]) })).toEqual([]);
});

test.each([
  ["for the last three seconds", 17, 20, 0],
  ["only briefly", 19.9, 20, 1],
  ["long before", 1, 4, 1],
  ["only afterwards", 20, 23, 1],
])("judges a failover without faults when a machine was saturated %s", (_, fromS, untilS, violations) => {
  const run = record(history());
  const cpu = { operationUs: 1000, messageUs: 1000, kilobyteUs: 0, syncUs: 0 };
  const found = excuses.check({
    ...run,
    plan: { ...run.plan, policy: "async-primary", cpu },
    excuses: [{ probe: "took-over-part", atUs: 20e6 }],
    ownTimeUs: (_machine, fromUs, untilUs) =>
      untilUs - fromUs - Math.max(0, Math.min(untilUs, 1e6 * untilS) - Math.max(fromUs, 1e6 * fromS)),
  });
  expect(found).toHaveLength(violations);
});
