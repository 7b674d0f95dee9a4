import { expect, test } from "vitest";
import { singleFlight } from "../../../sim/cache/invariants/single-flight.ts";
import type { Load, Violation } from "../../../sim/engine/contract/invariant.ts";
import { certificateOf, history, record } from "./history-builder.ts";

/** The loads of the operations named, in milliseconds. */
function violationsWith(
  loads: Readonly<Record<string, readonly [number, number]>>,
  ...lines: readonly string[]
): readonly Violation[] {
  const operations = history(...lines);
  const intervals = Object.entries(loads).map(([operation, [from, until]]): Load => {
    const { machine = "n1", key = "k" } = operations.find(({ id }) => id === operation) ?? {};
    return { operation, machine, key, fromUs: from * 1000, untilUs: until * 1000 };
  });
  return singleFlight.check(record(operations, { loads: intervals }));
}

const BOTH = ["c1 getOrLoad a 0..30", "c2 getOrLoad b 5..40"];
const OVERLAPPING: Readonly<Record<string, readonly [number, number]>> = {
  "c1#1": [2, 20],
  "c2#1": [10, 30],
};

test("reports two overlapping loads of one key on one machine", () => {
  const violations = violationsWith(OVERLAPPING, ...BOTH);
  expect(certificateOf(violations)).toEqual(["c1#1", "c2#1"]);
  expect(violations[0]?.summary).toBe(
    'n1 called a second loader for "k" at 10.000 ms, while that of c1#1 was under way from 2.000 ms to 20.000 ms',
  );
});

test("accepts loads that are sequential, on different machines or for different keys", () => {
  expect(violationsWith({ "c1#1": [2, 10], "c2#1": [10, 30] }, ...BOTH)).toEqual([]);
  expect(violationsWith(OVERLAPPING, "c1 getOrLoad a 0..30", "c2 getOrLoad b 5..40 on=n2")).toEqual([]);
  expect(violationsWith(OVERLAPPING, "c1 getOrLoad a 0..30", "c2 getOrLoad b 5..40 key=k2")).toEqual([]);
});

test("allows a second load if a concurrent operation could have changed the key", () => {
  for (const change of [
    "c3 set x 3..4",
    "c3 delete 9..50",
    "c3 touch 3..4 ttl=9",
    "c3 getOrLoad x 0..9 on=n2",
  ]) {
    expect(violationsWith(OVERLAPPING, ...BOTH, change)).toEqual([]);
  }
  for (const change of [
    "c3 set x 11..12",
    "c3 get - 3..4",
    "c3 delete 3..4!",
    "c3 touch 3..4 ttl=9 found=-",
  ]) {
    expect(violationsWith(OVERLAPPING, ...BOTH, change)).toHaveLength(1);
  }
});

test("two overlapping loads of a key are still a violation when an increment of that key overlaps them", () => {
  const operations = history(...BOTH, "c3 set x 0..1?").map((operation) =>
    operation.client === "c3" ? { ...operation, kind: "call" as const, f: "increment" } : operation,
  );
  const loads = Object.entries(OVERLAPPING).map(([operation, [from, until]]): Load => {
    return { operation, machine: "n1", key: "k", fromUs: from * 1000, untilUs: until * 1000 };
  });
  expect(singleFlight.check(record(operations, { loads }))).toHaveLength(1);
});

test("allows a second load once the TTL of the value being loaded has passed", () => {
  expect(violationsWith(OVERLAPPING, "c1 getOrLoad a 0..30 ttl=8", "c2 getOrLoad b 5..40")).toEqual([]);
  expect(violationsWith(OVERLAPPING, "c1 getOrLoad a 0..30 ttl=9", "c2 getOrLoad b 5..40")).toHaveLength(1);
});

test("accepts two overlapping loads of a key if one had an unknown outcome or did not store its value", () => {
  for (const other of ["c2 getOrLoad b 5..40 loaded=unstored", "c2 getOrLoad b 5..40?"]) {
    expect(violationsWith(OVERLAPPING, "c1 getOrLoad a 0..30", other)).toEqual([]);
  }
});
