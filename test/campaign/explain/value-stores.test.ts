import { expect, test } from "vitest";
import { valueStores } from "../../../sim/campaign/explain/value-stores.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";

test.each([
  [
    "a write that is applied twice",
    "c4:6",
    ["c4:6 (1.n1@1)", "c4:6 (2.n1@1)", "c1:7 (3.n1@1)", "c4:6 (4.n1@1)"],
    [0, 3],
  ],
  ["a value that begins another", "c4:6", ["c4:60 (1.n1@1)", "c4:6 (2.n1@1)"], [1]],
  ["a value that looks like a version", "1", ["7 (1.n1@1)", "1 (2.n1@1)"], [1]],
  ["a value in a policy's own record", "c4:6", ["{term=1}", '{term=1 value="c4:6"}'], [1]],
  ["a value that is cut short", "abcdef", ["abd… (1.n1@1)", "abc… (2.n1@1)"], [1]],
  ["a delete", null, ["a (1.n1@1)", "deleted (2.n1@1)"], [1]],
])("finds the steps that stored %s", (_, value, copies, expected) => {
  const usual = { machine: "n1", isSilent: false, isDown: false, isInitial: false, variables: [] };
  const changes = copies.map((copy, event) => ({
    ...usual,
    copy,
    event,
    timeUs: event,
    activity: `c1#${event}`,
  }));
  const operation = { id: "c1#1", kind: value === null ? "delete" : "set", value, returnUs: 9 } as Operation;
  expect(valueStores(changes, [operation]).map(({ event }) => event)).toEqual(expected);
});
