import { expect, test } from "vitest";
import { valueNames, withValueNames } from "../../../sim/campaign/explain/value-names.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";

const operation = (kind: string, value: string, callUs: number, key = "k") =>
  ({ kind, value, callUs, key }) as Operation;
const violationOf = (operations: Operation[], summary = "") => ({
  invariant: "linearizable",
  key: "k",
  summary,
  notes: [],
  operations,
});

test("a counterexample's values are named in the order of their writes, and before the run's other values", () => {
  const proof = [operation("get", "c2:1", 0), operation("set", "c2:1", 9), operation("set", "t1c5#1", 5)];
  const history = [operation("set", "c3:1", 1, "other"), operation("set", "c4:1", 2), ...proof];
  expect(valueNames(violationOf(proof))).toEqual({ "t1c5#1": "A", "c2:1": "B" });
  expect(valueNames(violationOf(proof), history)).toEqual({
    "t1c5#1": "A",
    "c2:1": "B",
    "c4:1": "C",
    "c3:1": "D",
  });
});

test("values that only the summary quotes get names, and a user's own values get none", () => {
  const violation = violationOf([operation("set", "old", 0)], 'n1 holds "c1:8"; n2 holds "new"');
  expect(valueNames(violation)).toEqual({ "c1:8": "A" });
});

test("a value that lost some of its padding does not share a name with the written value", () => {
  expect(valueNames(violationOf([operation("set", "c1:1....", 0), operation("get", "c1:1..", 1)]))).toEqual(
    {},
  );
});

test("1,000 values get 1,000 different names", () => {
  const history = Array.from({ length: 1000 }, (_, at) => operation("set", `c1:${at}`, at));
  expect(new Set(Object.values(valueNames(violationOf([]), history))).size).toBe(1000);
});

test.each([
  ['n1 holds "c1:7", and n2 holds c1:7.', "n1 holds A, and n2 holds A."],
  ['"c1:7......"... (900 characters) or c1:7.....… (3.n1@1)', "A (900 characters) or A (3.n1@1)"],
  [String.raw`value="\"progress:n1#1.1\"" log=[progress:n1#1.1]`, 'value="B" log=[B]'],
  ["c1:70 c1:7:3:4 abc1:7 progress:n1#1.1~2 c1#7", "c1:70 c1:7:3:4 abc1:7 progress:n1#1.1~2 c1#7"],
])("only whole values are replaced in %s", (text, named) => {
  expect(withValueNames(text, { "c1:7": "A", "progress:n1#1.1": "B" })).toBe(named);
});
