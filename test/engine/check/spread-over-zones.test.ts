import { expect, test } from "vitest";
import { spreadOverZones } from "../../../sim/engine/check/invariants/spread-over-zones.ts";
import type { RunRecord } from "../../../sim/engine/contract/invariant.ts";
import { history, record } from "./history-builder.ts";

const OWNERS = ["n1", "n2", "n3"];

function placed(
  zones: Readonly<Record<string, readonly string[]>>,
  owners: readonly string[] | null,
): number {
  const run = record(history("c1 set a 0..1?", "c1 get a 2..3"), { owners: () => owners });
  const cluster = { ...run.plan.cluster, machines: ["n1", "n2", "n3", "n4"], replication: 3, zones };
  return spreadOverZones.check({ ...run, plan: { ...run.plan, cluster } } as RunRecord).length;
}

test("reports a key whose replicas are in fewer zones than possible", () => {
  expect(placed({ a: ["n1"], b: ["n2"], c: ["n3", "n4"] }, OWNERS)).toBe(0);
  expect(placed({ a: ["n1", "n2"], b: ["n3", "n4"] }, OWNERS)).toBe(0);
  expect(placed({ a: ["n1", "n2"], b: ["n3"], c: ["n4"] }, OWNERS)).toBe(1);
  expect(placed({ a: ["n1", "n2", "n3"], b: ["n4"] }, OWNERS)).toBe(1);
});

test("ignores zones without members, and policies without fixed replicas", () => {
  expect(placed({ a: ["n1", "n2", "n3", "n4"], b: ["n5"] }, OWNERS)).toBe(0);
  expect(placed({ a: ["n1", "n2"], b: ["n3"], c: ["n4"] }, null)).toBe(0);
});
