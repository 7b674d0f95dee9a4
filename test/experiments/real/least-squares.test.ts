import { expect, test } from "vitest";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import {
  costsOf,
  joined,
  type TimedWork,
  sumsOf,
} from "../../../sim/experiments/real/calibrate/least-squares.ts";

/** Amounts that go together, as requests and their replies do, and times with noise. */
function samplesOf(costs: readonly number[], seed: string): TimedWork[] {
  const draw = createDraw(seed);
  return Array.from({ length: 4000 }, (_, index) => {
    const own = draw.at(index);
    const common = own.int("common", 0, 10);
    const amounts = costs.map((_cost, place) => common + own.int(`${place}`, 0, 4));
    const us = amounts.reduce((sum, amount, place) => sum + amount * (costs[place] ?? 0), 0);
    return { amounts: new Map(amounts.entries()), us: us * (0.9 + 0.2 * own.uniform("noise")), weight: 1 };
  });
}

const rounded = (costs: Map<string, number>) =>
  Object.fromEntries([...costs].map(([name, us]) => [name, Math.round(us)]));

test("least squares recovers individual costs from combined timings of several processes", () => {
  const parts = [
    sumsOf(["read", "get", "set"], samplesOf([7, 20, 3], "a")),
    sumsOf(["store", "read"], samplesOf([11, 7], "b")),
  ];
  expect(rounded(costsOf(joined(parts)))).toEqual({ read: 7, get: 20, set: 3, store: 11 });
});

test("fitting CPU costs by least squares gives no negative cost, and zero for work that never occurred", () => {
  const costs = costsOf(sumsOf(["a", "b", "never"], samplesOf([10, -2], "c")));
  expect(rounded(costs)).toEqual({ a: 8, b: 0, never: 0 });
});
