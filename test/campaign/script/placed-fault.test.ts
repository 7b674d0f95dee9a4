import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { coverageOf, coverageWarnings } from "../../../sim/campaign/script/coverage.ts";
import { faultListText, type PlacedFault } from "../../../sim/campaign/script/placed-fault.ts";
import { simulate } from "../../../sim/cli/entries/index.ts";

test("a printed list of faults evaluates to the same list, whatever the keys contain", () => {
  const keys = ["plain", "it's", 'a "quote"', "back\\slash\\", "line\nbreak", "${x}`"];
  const faults = keys.map((key) => ({
    call: `get(${JSON.stringify(key)}) on n1`,
    kind: "partition",
    left: ["n1"],
    lastsMs: 0.5,
  }));
  expect(runInNewContext(faultListText(faults))).toEqual(faults);
});

test.each([
  [{ kind: "crsh", lastsMs: 1 }, /kind: .*did you mean "crash"/i],
  [{ kind: "crash", machine: "n9", lastsMs: 1 }, /n9/],
  [{ kind: "crash", machine: "n1" }, /lastsMs: expected a number/],
  [{ kind: "crash", machine: "n1", lastsMs: 1, cal: "get" }, /cal/],
  [{ kind: "late", lastsMs: 1 }, /call: expected the timer/],
  [{ kind: "late", call: "x", nth: 0, lastsMs: 1 }, /nth: expected a whole number/],
  [{ kind: "pause", call: "x", moment: "later", machine: "n1", lastsMs: 1 }, /moment: expected one of/],
  [null, /expected an object/],
])("the option faults rejects %j", async (fault, message) => {
  const run = simulate({ faults: [fault as PlacedFault] }, () => {});
  await expect(run).rejects.toThrow(/^simulate: faults\[0\]: /);
  await expect(run).rejects.toThrow(message);
});

test("faults that were never injected are listed in one warning per reason, with the call's source line", () => {
  const call = { call: 'get("k") on n1', source: "a.ts:3" };
  const coverage = coverageOf(9, [
    { ...call, outcome: "fails", reason: "A" },
    { ...call, outcome: "loses its response", reason: "A" },
    { ...call, outcome: "is late", reason: "B" },
  ]);
  expect(coverage.summary).toBe("6 of 9 single faults");
  expect(coverageWarnings(coverage)).toEqual([
    '2 of 9 single faults, because A:\n  a.ts:3 get("k") on n1: fails, loses its response',
    '1 of 9 single faults, because B:\n  a.ts:3 get("k") on n1: is late',
  ]);
});
