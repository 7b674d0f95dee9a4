import { expect, test } from "vitest";
import { lateTimers } from "../../../sim/campaign/script/late-timers.ts";

const DUE_MS = Array.from({ length: 20 }, (_, i) => i + 1);

test.each([
  ["set together", (dueMs: number) => ({ startUs: 0, delayMs: dueMs })],
  ["with the same delay", (dueMs: number) => ({ startUs: (dueMs - 1) * 1000, delayMs: 1 })],
])("late timers %s keep their order", (_, timerAt) => {
  const runs = [1, 2, 3, 4, 5].map((seed) => {
    const latenessUs = lateTimers(seed, 500);
    return DUE_MS.map(
      (ms) => ms + latenessUs({ step: { what: "setTimeout()" }, ...timerAt(ms) }, ms * 1000) / 1000,
    );
  });
  for (const firedMs of runs) expect(firedMs).toEqual(firedMs.toSorted((a, b) => a - b));
  expect(Math.max(...runs.flat())).toBeGreaterThan(100);
  expect(Math.max(...runs.flat())).toBeLessThan(521);
});
