import { expect, test } from "vitest";
import { loadsAreStored } from "../../../sim/cache/invariants/loads-are-stored.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { history, record, type RecordParts } from "./history-builder.ts";

const IN_VAIN = [100, 200, 300].map((ms) => `c1 getOrLoad a ${ms}..${ms + 50} loaded=unstored`);

const check = (lines: readonly string[], parts: RecordParts = {}) =>
  loadsAreStored.check(record(history(...lines), parts)).map(({ summary }) => summary);

test("reports a cache that stores none of three loaded values", () => {
  expect(check(IN_VAIN)).toEqual([
    "The cache stored none of the 3 values that it loaded while nothing was wrong",
  ]);
});

test("does not report loaded values as never cached if at least one was cached, or fewer than three were loaded", () => {
  expect(check([...IN_VAIN, "c2 getOrLoad b 500..550"])).toEqual([]);
  expect(check(IN_VAIN.slice(1))).toEqual([]);
});

test("does not report loaded values that were never cached if a replica was paused meanwhile", () => {
  expect(check(IN_VAIN, { faults: [{ kind: "pause", startMs: 0, endMs: 400, machine: "n2" }] })).toEqual([]);
});

test("still reports loaded values that were never cached when another API call on the key overlaps them", () => {
  const [call, ...loads] = history("c0 set x 0..900", ...IN_VAIN) as [Operation, ...Operation[]];
  const run = record([{ ...call, kind: "call", f: "near" }, ...loads]);
  expect(loadsAreStored.check(run)).toHaveLength(1);
});
