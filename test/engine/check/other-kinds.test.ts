import { describe, expect, test } from "vitest";
import { checkRecording } from "../../../sim/engine/check/check-recording.ts";
import { check, NOTHING_READ, sequence } from "./check-text.ts";

describe("a history over several objects is not checked as a single object", () => {
  test.each([
    [
      "inserts that exclude each other",
      ["insert [1 [5 nil]]", "insert [1 [nil 6]]"],
      "these are transactions",
    ],
    [
      "rows that are written apart",
      ["write {:x 1}", "write {:y 2}", "read -> {:x 1, :y 2}"],
      "a read returns a map",
    ],
    ["balances in a list", ["read -> [10 90]", "read -> [20 80]"], "a read returns a list"],
    ["rows with a number that was added", ["add 1", "read -> [[1 77]]"], "the read returned rows"],
    [
      "reads that name what they ask for",
      ["write 1", "read {:x nil} -> 1"],
      'the read is called with {"x":null}',
    ],
  ])("reports the problem for %s", async (_, calls, problem) => {
    expect(await check(sequence(...calls))).toContain(problem);
  });
});

test.each([
  ["transactions of a key", ["write [1 [[:w 5 1]]]", "read [1 [[:r 5 nil]]] -> [1 [[:r 5 1]]]"]],
  ["reads that name only a key", ["read [[:r 5]] -> [[:r 5 1]]"]],
  [
    "parts with names",
    ["write [{:f :w, :key 5, :value 1}]", "read [{:f :r, :key 5}] -> [{:f :r, :key 5, :value 1}]"],
  ],
])("%s are judged as transactions", async (_, calls) => {
  const checked = await checkRecording([new TextEncoder().encode(sequence(...calls))], "h", {});
  expect(checked).toMatchObject({ ok: true, value: { report: { verdict: "valid", keyCount: 1 } } });
});

test("a history without reads gets a note that it cannot show a violation", async () => {
  expect(await check(sequence("write 1", "write 2"))).toMatchObject({
    verdict: "linearizable",
    notes: [NOTHING_READ],
  });
  expect(await check(sequence("add 1", "read nil"))).toMatchObject({ notes: [NOTHING_READ] });
  expect(await check(sequence("write 1", "cas [1 2]"))).toMatchObject({ notes: [] });
  expect(await check(sequence("acquire"))).toMatchObject({ notes: [] });
});

describe("results that the inferred data type would ignore", () => {
  test.each([
    ["a cas that returned false", ["write 1", "cas [5 6] -> false"], "its type is :fail", "cas-register"],
    ["a lock that was not got", ["acquire", "acquire -> false"], "its type is :fail", "lock"],
    ["permits", ["acquire nil -> :permit-1", "acquire nil -> :permit-2"], "a permit or a token", "lock"],
    ["tokens", ["acquire nil -> 5"], "a permit or a token", "lock"],
    ["new values of a counter", ["inc nil -> 1", "inc nil -> 1"], "perhaps a new value", "counter"],
  ])("are rejected with a hint to use --model: %s", async (_, calls, problem, model) => {
    const told = await check(sequence(...calls));
    expect(told).toContain(problem);
    expect(told).toContain(`--model ${model} `);
  });

  test("are accepted if they only echo the input or confirm success", async () => {
    const calls = ["add 5", "add 6 -> true", "add 7 -> #object[shop.Row 0x1f]", "read -> 18"];
    expect(await check(sequence(...calls))).toMatchObject({ model: "counter", verdict: "linearizable" });
    // As Knossos completes calls.
    expect(await check(sequence("write 3", "read 3"))).toMatchObject({ verdict: "linearizable" });
    expect(await check(sequence("add 5", "remove 6 -> false", "read -> [5]"))).toMatchObject({
      model: "set",
    });
  });
});
