import { expect, test } from "vitest";
import type { TimeCounts } from "../../../sim/engine/check/measures/timeline.ts";
import { findDrifts } from "../../../sim/experiments/study/drift.ts";

function runWith(missesAt: (second: number) => number, faultSecond = Infinity): TimeCounts[] {
  const intervals = Array.from({ length: 40 }, (_, second) => ({
    measuredMs: 1000,
    hasFault: second === faultSecond,
    due: 100,
    succeeded: 100,
    reads: 100,
    hits: 100 - missesAt(second),
    originQueries: missesAt(second),
    latencies: new Map([[1, 100]]),
  }));
  return [{ intervalMs: 1000, intervals }];
}

test("trend detection reports a cold start as a falling miss ratio", () => {
  const runs = runWith((second) => (second === 0 ? 100 : 1));
  expect(findDrifts(runs, ["hit-ratio", "read-p99"])).toEqual([
    { quantity: "the miss ratio", direction: "falls" },
  ]);
});

test("trend detection reports nothing for a few early misses", () => {
  expect(
    findDrifts(
      runWith((second) => (second < 5 ? 1 : 0)),
      ["hit-ratio"],
    ),
  ).toEqual([]);
});

test("trend detection ignores a change that follows a fault or a change of request rate", () => {
  const step = (second: number): number => (second < 20 ? 10 : 50);
  const changes = [{ atMs: 20_000, perSecond: 500, rampMs: 0 }];
  expect(findDrifts(runWith(step), ["origin-load"])).toMatchObject([{ direction: "rises" }]);
  expect(findDrifts(runWith(step, 20), ["origin-load"])).toEqual([]);
  expect(findDrifts(runWith(step), ["origin-load"], { perSecond: 100, arrivals: "even", changes })).toEqual(
    [],
  );
});
