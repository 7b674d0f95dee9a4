/** Which parts of a module an edit changes. */
import { expect, test } from "vitest";
import { partsOf } from "../../../../sim/services/machine-file/changes/function-ids.ts";
import { addCounters } from "../../../../sim/services/nodejs/program/transform/counters.ts";
import { defined } from "../../../support/defined.ts";

const TEXT = `const LIMIT = 5n, WORD = /a/g;
function first(a = () => 0) { const seen = 1; return () => seen + 2; }
class Second { field = 3; get third() { return 4; } }
const twins = [() => 6, () => 6];`;
const NAMES = ["first", "default", "closure", "third", "twin 1", "twin 2"];

function changedBy(old: string, edited: string): string[] {
  expect(TEXT).toContain(old);
  const [before, after] = [partsOf(TEXT), partsOf(TEXT.replace(old, edited))];
  if (before.outside !== after.outside) return ["outside"];
  return NAMES.filter((_, at) => !after.functions.includes(defined(before.functions[at])));
}

test.each([
  ["return 4;", "/* four */\n  return  4", []],
  ["return 4", "return 5", ["third"]],
  ["seen + 2", "seen + 3", ["closure"]],
  ["seen = 1", "seen = 2", ["first", "closure"]],
  ["() => 0", "() => 1", ["default"]],
  ["[() => 6", "[() => 7", ["twin 1"]],
  ["5n", "6n", ["outside"]],
  ["/a/g", "/b/g", ["outside"]],
  ["field = 3", "field = 4", ["outside"]],
  ["function first(", "async function first(", ["outside"]],
  ["first(a", "first(b, a", ["outside"]],
])("editing %s to %j changes the function ids of %j", (old, edited, changed) => {
  expect(changedBy(old, edited)).toEqual(changed);
});

test.each([TEXT, "return function () {};", "export default async () => await (() => {})();"])(
  "each instrumented function gets a distinct id: %s",
  (text) => {
    const counted = defined(addCounters(text)).points.filter(([kind]) => kind === "function");
    expect(new Set(partsOf(text).functions).size).toBe(counted.length);
  },
);
