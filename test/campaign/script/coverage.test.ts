import { expect, test } from "vitest";
import { coverageOf, coverageWarnings, type SweptCase } from "../../../sim/campaign/script/coverage.ts";
import { type CaseResult, notApplicable, notTested, TESTED } from "../../../sim/engine/contract/account.ts";

function caseAt(source: string, outcome: SweptCase["outcome"], result: CaseResult): SweptCase {
  return { ...result, call: 'get("k") on n1', source, place: `${source} get`, outcome };
}

test("outcomes that a line never had are listed in one warning per reason", () => {
  const cases = [
    caseAt("a.ts:3", "fails", notTested("A")),
    caseAt("a.ts:3", "loses its response", notTested("A")),
    caseAt("a.ts:3", "is late", notTested("B")),
    caseAt("a.ts:4", "fails", TESTED),
    caseAt("a.ts:4", "is late", notApplicable("C")),
  ];
  expect(coverageOf(cases).summary).toBe("1 of 5 single faults");
  expect(coverageWarnings(cases, "not tested")).toEqual([
    '2 of 5 single faults, because A:\n  a.ts:3 get("k") on n1: fails, loses its response',
    '1 of 5 single faults, because B:\n  a.ts:3 get("k") on n1: is late',
  ]);
});

test("an untested call gets no warning if another call from its line had that outcome, but stays in the result", () => {
  const cases = [caseAt("a.ts:3", "fails", notTested("A")), caseAt("a.ts:3", "fails", TESTED)];
  expect(coverageWarnings(cases, "not tested")).toEqual([]);
  expect(coverageOf(cases)).toMatchObject({ covered: 1, total: 2, untried: [{ reason: "A" }] });
});

test("a call to which an outcome does not apply does not excuse another call from its line", () => {
  const cases = [caseAt("a.ts:3", "fails", notApplicable("A")), caseAt("a.ts:3", "fails", notTested("B"))];
  expect(coverageWarnings(cases, "not tested")).toEqual([expect.stringContaining("because B")]);
});
