import { expect, test } from "vitest";
import { renderViolation } from "../../../sim/campaign/report/run/certificate.ts";
import { screenLines, section } from "../../../sim/campaign/report/text/screen.ts";
import { plainStyle } from "../../../sim/campaign/report/text/style.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";

const full = { width: 100, style: plainStyle };
const brief = { ...full, isBrief: true };
const items = (count: number): string[][] => Array.from({ length: count }, (_, at) => [`item ${at}`]);

test("a screen cuts the longest list, counts what it cut, and keeps every head", () => {
  const sections = [
    section(["long"], items(5000), 1, "rows"),
    section(["short"], items(2)),
    section(["verdict"]),
  ];
  expect(screenLines(sections, 9, brief)).toEqual([
    "long",
    "item 0",
    "item 1",
    "item 2",
    "  (--full shows 4,997 more rows)",
    "short",
    "item 0",
    "item 1",
    "verdict",
  ]);
  expect(screenLines(sections, 9, full)).toHaveLength(5005);
});

test("a screen keeps a last line that is no longer than the note about its cut", () => {
  const sections = [section(["a"], items(1), 0.01, "rows"), section(["b"], items(4), 1, "rows")];
  expect(screenLines(sections, 4, brief)).toEqual(["a", "item 0", "b", "  (--full shows 4 rows)"]);
});

test("a screen wraps a wide line, but leaves a command whole", () => {
  const command = `  npx cache-sim replay ${"folder/".repeat(20)}a.plan.json`;
  const lines = screenLines([section([`  ${"word ".repeat(30)}end`, command])], 40, brief);
  expect(lines).toEqual([`  ${"word ".repeat(19).trim()}`, `    ${"word ".repeat(11)}end`, command]);
});

function operation(kind: "get" | "set", value: string, callMs: number, returnMs: number): Operation {
  const times = { callUs: callMs * 1000, returnUs: returnMs * 1000, deadlineUs: 1e9 };
  const id = `c1#${callMs}`;
  return {
    id,
    client: "c1",
    machine: "n1",
    kind,
    key: "k",
    value,
    ttlMs: null,
    ...times,
    result: "ok",
    error: null,
  };
}

function told(operations: readonly Operation[]): string[] {
  const violation = { invariant: "linearizable", key: "k", summary: "The summary.", operations, notes: [] };
  return renderViolation(violation, null, brief);
}

test("a stale read is told in three sentences", () => {
  expect(
    told([operation("set", "a", 0, 1), operation("set", "b", 2, 3), operation("get", "a", 4, 5)]),
  ).toEqual([
    "linearizable was violated for key k  UNEXPECTED",
    '  At 1.000 ms, node n1 acknowledges the write of "a" to k.',
    '  At 3.000 ms, node n1 acknowledges the write of "b" to k.',
    '  At 5.000 ms, node n1 responds to a later read of k with "a", the overwritten value.',
  ]);
});

test("a read at the same time as the write before it is not called later", () => {
  const operations = [operation("set", "a", 0, 1), operation("set", "b", 2, 3), operation("get", "a", 3, 3)];
  expect(told(operations)[3]).toBe(
    '  At 3.000 ms, node n1 then responds to a read of k with "a", the overwritten value.',
  );
});

test("the default output says what a violated check requires, unless its description is only its name", () => {
  const page = {
    ...brief,
    checkSummaries: new Map([
      ["regular", "No read is stale."],
      ["mine", "mine"],
    ]),
  };
  const below = (invariant: string) =>
    renderViolation(
      { invariant, key: null, summary: "It broke.", operations: [], notes: [] },
      null,
      page,
    ).slice(1);
  expect(below("regular")).toEqual(["  Check: No read is stale.", "  It broke."]);
  expect(below("mine")).toEqual(["  It broke."]);
});

test.each([
  [
    "the writes overlap",
    [operation("set", "a", 0, 3), operation("set", "b", 2, 3), operation("get", "a", 4, 5)],
  ],
  [
    "the read overlaps the second write",
    [operation("set", "a", 0, 1), operation("set", "b", 2, 5), operation("get", "a", 4, 6)],
  ],
  [
    "the second write failed",
    [
      operation("set", "a", 0, 1),
      { ...operation("set", "b", 2, 3), result: "fail" as const },
      operation("get", "a", 4, 5),
    ],
  ],
])("a value is not called overwritten if %s", (_, operations) => {
  expect(told(operations)[1]).toBe("  The summary.");
});
