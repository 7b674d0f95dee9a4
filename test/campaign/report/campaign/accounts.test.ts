import { expect, test } from "vitest";
import { testedLines } from "../../../../sim/campaign/report/campaign/tested-lines.ts";
import { casesLeft } from "../../../../sim/campaign/report/campaign/left-untested.ts";
import type { DocumentRow } from "../../../../sim/campaign/search/document/document.ts";
import { emptyTally, type JobTally } from "../../../../sim/campaign/search/tally.ts";
import { UNFOLLOWED, UNSEEN } from "../../../../sim/campaign/trials/trials.ts";
import { briefLines } from "../../../../sim/campaign/report/campaign/brief-lines.ts";
import { plainPage } from "../../../../sim/campaign/report/text/page.ts";
import { mergeCases } from "../../../../sim/campaign/search/case-tally.ts";
import {
  type CaseResult,
  notApplicable,
  notTested,
  TESTED,
  type TriedCase,
} from "../../../../sim/engine/contract/account.ts";

const rowOf = (tally: Partial<JobTally>, reachable: readonly string[] = []) =>
  ({ policy: "abd", reachable, tally: { ...emptyTally, ...tally } }) as DocumentRow;
const showing = (...names: string[]) => ({
  behaviour: { features: names.map((name) => [name, 1] as const), transitions: [] },
});
const ONE_PAIR = { pairs: 1, pairsInAll: 1, orders: 2, ordersExpected: 2, ordersInAll: 2, table: [] };

test("the verdict counts the routes that no search reached", () => {
  const writes = Array.from({ length: 31 }, (_, at) => `POST /${at}`);
  const row = rowOf({ seedCount: 1, races: { ...ONE_PAIR, writes, searched: ["POST /0"] } });
  expect(casesLeft([row])).toEqual([
    "30 of 31 writing routes (POST /1, POST /2, POST /3, POST /4 and 26 more)",
  ]);
});

test.each([
  ["PUT /b", "never accepted", "1 of 2"],
  ["GET /b", "never accepted", ""],
  ["PUT /a", UNFOLLOWED, "1 of 1"],
  ["PUT /a", UNSEEN, "1 of 1"],
])("the verdict counts skipped writes: %s, %s", (request, why, share) => {
  const races = { ...ONE_PAIR, writes: ["PUT /a"], searched: ["PUT /a"], skipped: [{ request, why }] };
  expect(
    casesLeft([rowOf({ seedCount: 1, races })])
      .join()
      .split(" writing")[0],
  ).toBe(share);
});

test("the verdict counts the fault injection points that did not run or had no verdict", () => {
  const row = rowOf({ seedCount: 2, faults: { ...ONE_PAIR, pairsInAll: 5 } });
  expect(casesLeft([row])).toEqual(["4 of 5 failing calls"]);
});

test("the report names the routes whose pairs had no verdict", () => {
  const table = [2, 0].map((untested, at) => ({
    request: `PUT /${at}`,
    held: 1,
    warned: 0,
    failed: 0,
    untested,
  }));
  const lines = testedLines([rowOf({ seedCount: 3, races: { ...ONE_PAIR, pairsInAll: 3, table } })]);
  expect(lines[1]).toMatch(/^Not tested: 2 of 3 pairs .* never overlapped.*: some with PUT \/0$/);
});

test("cases that do not apply are reported, but leave the verdict alone", () => {
  const obligations = [{ request: "PUT /a", table: "t", pairs: 0, pairsInAll: 0 }];
  const rows = [rowOf({ seedCount: 8, races: { ...ONE_PAIR, pairsInAll: 8, unchanged: 7, obligations } })];
  expect(testedLines(rows).slice(1)).toEqual([
    "Raced 0 of 1 read-then-write steps",
    "Not applicable: 7 of 8 pairs of requests, because they passed earlier with the same code",
    "Not applicable: 1 of 1 read-then-write steps, because no request can interleave with them: PUT /a on t",
  ]);
  expect(casesLeft(rows)).toEqual([]);
});

test("the total of messages includes kinds that were only declared, or only sent in other scenarios", () => {
  const aimed = rowOf(showing("with-fault//GET /a", "with-fault/lose/GET /a"), [
    "fault/aimed",
    "with-fault//snapshot",
  ]);
  const other = rowOf(showing("with-fault//vote"));
  expect(testedLines([aimed, other])).toEqual([
    "Tested 1 of 3 kinds of messages and calls",
    "Not tested: 1 of 3 kinds of messages and calls, because no aimed fault hit them: vote",
    "Not tested: 1 of 3 kinds of messages and calls, because no run sent them: snapshot",
  ]);
  expect(testedLines([other])).toEqual([]);
});

const tried = (name: string, result: CaseResult): TriedCase => ({ search: "simple cases", name, ...result });

test("one line counts the cases of all searches, and the details follow it in reports", () => {
  const cases: TriedCase[] = [
    tried("a", TESTED),
    tried("b", notApplicable("no node leads")),
    { search: "faults at steps", name: "x", listLength: 5, ...TESTED },
  ];
  const rows = [rowOf({ cases }, ["case/a", "case/b", "case/c", "pair/p"])];
  const line = "Cases of 3 searches: 2 tested, 1 not applicable, 6 not tested.";
  expect(briefLines(rows, { left: casesLeft(rows) }, plainPage)).toEqual([line]);
  expect(testedLines(rows).slice(0, 2)).toEqual([line, "Tested 1 of 3 simple cases"]);
  expect(casesLeft(rows)).toEqual(["6 of 8 cases of 3 searches"]);
});

test("a case keeps its best result, in whichever order its attempts are merged", () => {
  const attempts = [notApplicable("x"), notTested("z"), notTested("y"), TESTED].map((each) => [
    tried("a", each),
  ]);
  for (const [count, best] of [
    [3, notTested("y")],
    [4, TESTED],
  ] as const) {
    const some = attempts.slice(0, count);
    for (const order of [some, some.toReversed()]) expect(mergeCases(...order)).toEqual([tried("a", best)]);
  }
});

test.each([
  [2, []],
  [3, ["Tested: calm under abd."]],
])("a scenario with two errors in %d runs is named as tested only if one finished", (seedCount, lines) => {
  const errors = [{ name: "RangeError", shape: ["no"], seedCount: 2, seed: 1, example: "no" }];
  const rows = [{ ...rowOf({ seedCount, errors }), scenario: "calm" }];
  expect(briefLines(rows, { left: [] }, plainPage)).toEqual(lines);
});
