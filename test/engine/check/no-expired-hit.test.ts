import { describe, expect, test } from "vitest";
import { createNoExpiredHit, noExpiredHit } from "../../../sim/engine/check/invariants/no-expired-hit.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { certificateOf, history, record, type RecordParts, violationsOf } from "./history-builder.ts";

test("accepts a hit up to the write's end plus its TTL", () => {
  expect(violationsOf(noExpiredHit, "c1 set a 0..10 ttl=100", "c2 get a 110..111")).toEqual([]);
});

test("reports the first hit after expiry, together with its write", () => {
  const violations = violationsOf(
    noExpiredHit,
    "c1 set a 0..10 ttl=100",
    "c2 get a 110.001..111",
    "c2 get a 120..121",
    "c3 get - 130..131",
  );
  expect(certificateOf(violations)).toEqual(["c1#1", "c2#1"]);
  expect(violations[0]).toMatchObject({
    invariant: "no-expired-hit",
    key: "k",
    summary:
      'get c2#1 on n1 (110.001 to 111.000 ms) found "a" in "k", which had expired by 110.000 ms, 0.001 ms before',
    notes: ["The value was written by set c1#1 on n1 (0.000 to 10.000 ms) with a TTL of 100.000 ms."],
  });
});

test("a value without a ttl never expires", () => {
  expect(violationsOf(noExpiredHit, "c1 set a 0..10", "c2 get a 99999..99999")).toEqual([]);
});

test("the TTL of a write with an unknown outcome is counted from when its client gave up", () => {
  expect(violationsOf(noExpiredHit, "c1 set a 0..10? ttl=100", "c2 get a 110..111")).toEqual([]);
  expect(violationsOf(noExpiredHit, "c1 set a 0..10? ttl=100", "c2 get a 111..112")).toHaveLength(1);
});

test("ignores hits of unfinished writes, failed writes and unknown values", () => {
  expect(violationsOf(noExpiredHit, "c1 set a 0.. ttl=100", "c2 get a 900..901")).toEqual([]);
  expect(violationsOf(noExpiredHit, "c1 set a 0..1! ttl=100", "c2 get a 900..901")).toEqual([]);
  expect(violationsOf(noExpiredHit, "c1 set a 0..1 ttl=100", "c2 get ghost 900..901")).toEqual([]);
});

test("reports one violation per key, for its earliest expired hit", () => {
  const lines = ["k1", "k2"].flatMap((key) => [
    `c1 set a${key} 0..1 ttl=1 key=${key}`,
    `c2 get a${key} 5..6 key=${key}`,
    `c3 get a${key} 4..6 key=${key}`,
  ]);
  const violations = violationsOf(noExpiredHit, ...lines);
  expect(violations.map(({ key, operations }) => [key, operations[1]?.client])).toEqual([
    ["k1", "c3"],
    ["k2", "c3"],
  ]);
});

test("counts a TTL from when a busy machine finally processed the write, if its client had already timed out", () => {
  const takenAt = (ms: number, ...lines: string[]) => {
    const operations = history("c1 set a 0..10? ttl=100", ...lines);
    const taken = operations.map((each) => (each.kind === "set" ? { ...each, takenUs: ms * 1000 } : each));
    return noExpiredHit.check(record(taken));
  };
  expect(takenAt(500, "c2 get a 600..601")).toEqual([]);
  const [violation] = takenAt(500, "c2 get a 601..602");
  expect(violation?.summary).toContain("which had expired by 600.000 ms, 1.000 ms before");
  expect(violation?.notes[1]).toBe(
    "n1 began to process that request at 500.000 ms, when its client had given up.",
  );
  // Taken up late, but acknowledged later still.
  expect(takenAt(5, "c2 get a 110..111")).toEqual([]);
  expect(takenAt(5, "c2 get a 111..112")[0]?.notes).toHaveLength(1);
});

test("clock skew does not excuse a hit after expiry", () => {
  const operations = history("c1 set a 0..10 ttl=100", "c2 get a 111..112");
  expect(noExpiredHit.check(record(operations, { clockSkewMs: 50 }))).toHaveLength(1);
});

describe("a value read from a near cache", () => {
  const withCopies = createNoExpiredHit({ copies: "near" });
  const readAt = (ms: number, output: string | null): Operation => {
    const [read] = history(`c2 get - ${ms}..${ms}`);
    return { ...(read as Operation), kind: "call", f: "near", output };
  };
  const check = (read: Operation, parts: RecordParts = {}) =>
    withCopies.check(record([...history("c1 set a 0..10 ttl=100"), read], parts));

  test("is a violation after its TTL", () => {
    expect(check(readAt(110, "a"))).toEqual([]);
    expect(check(readAt(111, null))).toEqual([]);
    expect(check(readAt(111, "a"))[0]?.summary).toMatch(/found "a" in "k", which had expired by 110.000 ms/);
    expect(noExpiredHit.check(record([...history("c1 set a 0..10 ttl=100"), readAt(111, "a")]))).toEqual([]);
  });

  test("is accepted for longer past its TTL if its machine's clock runs slow", () => {
    const ownTimeUs = (_machine: string, fromUs: number, untilUs: number) => 0.9 * (untilUs - fromUs);
    expect(check(readAt(120, "a"), { ownTimeUs })).toEqual([]);
    expect(check(readAt(122, "a"), { ownTimeUs })).toHaveLength(1);
  });

  test("still expires while its machine is paused", () => {
    const run = record([...history("c1 set a 0..10 ttl=100"), readAt(600, "a")]);
    const paused = { ...run, ownTimeUs: () => 50_000 };
    const clockTimeUs = run.ownTimeUs;
    expect(withCopies.check({ ...paused, clockTimeUs })).toHaveLength(1);
  });
});
