import { expect, test } from "vitest";
import { timelineSteps, type TimelineRow } from "../../../sim/campaign/report/run/script-timeline.ts";

const timelineCells = (rows: TimelineRow[], rowsMax: number) =>
  timelineSteps(rows, rowsMax).map(({ cells }) => cells);

const call = (ms: number, what = `call ${ms}`): TimelineRow => ({
  kind: "call",
  startUs: ms * 1000,
  endUs: ms * 1000 + 500,
  what,
  result: "1",
  isOk: true,
  source: "a.ts:1",
});

test("repeated calls share one row of the timeline", () => {
  expect(timelineCells([call(1, "get"), call(2, "get")], 6)).toEqual([
    ["1.0 to 2.5", "get -> 1 (2 times)", "a.ts:1"],
  ]);
});

test("a long timeline keeps its start, its faults and its end, and counts the rest", () => {
  const rows = Array.from({ length: 100 }, (_, ms) => call(ms));
  rows[50] = { kind: "fault", startUs: 50_000, what: "crash", source: "" };
  rows[99] = { kind: "end", startUs: 99_000, what: "end", source: "" };
  expect(timelineCells(rows, 5).map(([, step]) => step)).toEqual([
    "call 0 -> 1",
    "call 1 -> 1",
    "(48 more)",
    "FAULT crash",
    "(47 more)",
    "call 98 -> 1",
    "end",
  ]);
});

test("polls of several machines share rows until a result changes or another call intervenes", () => {
  const rows = Array.from({ length: 30 }, (_, ms) => call(ms, `poll n${ms % 2}`));
  rows[20] = { ...call(20, "put"), source: "a.ts:2" };
  rows[29] = { ...call(29, "poll n1"), result: "2" };
  expect(timelineCells(rows, 20).map(([, step]) => step)).toEqual([
    "poll n0 -> 1 (10 times)",
    "poll n1 -> 1 (10 times)",
    "put -> 1",
    "poll n1 -> 1 (4 times)",
    "poll n0 -> 1 (4 times)",
    "poll n1 -> 2",
  ]);
});
