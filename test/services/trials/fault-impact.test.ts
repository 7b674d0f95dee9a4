import { expect, test } from "vitest";
import { impactOf } from "../../../sim/services/trials/faults/impact.ts";
import { judge } from "../../../sim/services/trials/faults/verdict.ts";
import { defined } from "../../support/defined.ts";
import { attemptOf, changed, sent, type Story } from "./fault-trials.ts";
import { added } from "./race-data.ts";

const [row, charge] = [added("a", { id: 1 }), sent("/p", { n: 9 })];
const number = (n: number) => changed("c", { n: 100 }, { n });

test.each<[string, string | undefined, Story]>([
  [
    "a missing charge",
    "wrong provider call",
    { whole: [row, charge], left: [row], status: 200, critical: ["POST /p"] },
  ],
  ["a missing debit", "wrong amount", { whole: [row, ...number(70)], left: [row], status: 200 }],
  ["a missing count", undefined, { whole: [row, ...number(101)], left: [row], status: 200 }],
  ["a doubled count", undefined, { whole: number(101), left: number(102), status: 200 }],
  [
    "a debit that a retry completes",
    "temporary damage",
    { whole: [row, ...number(70)], left: number(70), retry: [[row, ...number(70)], 200] },
  ],
])("a partial failure that causes %s gets the severity label %s", (_, impact, story) => {
  expect(impactOf(defined(judge(attemptOf({ ...story, shown: ["a", "c"] }))))).toBe(impact);
});
