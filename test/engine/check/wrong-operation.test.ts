import { expect, test } from "vitest";
import { linearizable } from "../../../sim/engine/check/invariants/linearizable.ts";
import { regular } from "../../../sim/engine/check/invariants/regular.ts";
import { wrongOperation } from "../../../sim/engine/check/wrong-operation.ts";
import { defined } from "../../support/defined.ts";
import { violationsOf } from "./history-builder.ts";

const STALE = ["c1 set a 0..1", "c1 set b 2..3", "c2 get a 4..5", "c3 get b 6..7"];

test.each([
  ["a stale read before a right one", STALE, "c2#1"],
  [
    "a stale read after a right one",
    ["c1 set a 0..1", "c1 set b 2..3", "c3 get b 4..5", "c2 get a 6..7"],
    "c2#1",
  ],
  [
    "the second of two reads that disagree",
    ["c1 set a 0..3", "c4 set b 0..3", "c2 get a 4..5", "c3 get b 6..7"],
    "c3#1",
  ],
  [
    "a read that goes back during a long write",
    ["c1 set a 0..1", "c1 set b 2..9", "c3 get b 3..4", "c2 get a 5..6"],
    "c2#1",
  ],
  ["a read of what is written later", ["c2 get a 0..1", "c1 set a 2..3"], "c2#1"],
])("a linearizability violation blames the offending read for %s", (_, lines, id) => {
  const violation = defined(violationsOf(linearizable, ...lines)[0]);
  expect(defined(wrongOperation(violation, 0)).id).toBe(id);
});

test("a regular-register violation blames the stale read, and a duplicate-load violation blames no operation", () => {
  const violation = defined(violationsOf(regular, ...STALE)[0]);
  expect(defined(wrongOperation(violation, 0)).id).toBe("c2#1");
  expect(wrongOperation({ ...violation, invariant: "single-flight" }, 0)).toBeNull();
});
