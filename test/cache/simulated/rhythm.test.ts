import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createRhythmWatch } from "../../../sim/cache/monitors/event-watches.ts";
import type { CacheEvent } from "../../../src/index.ts";

/** Told at which times the node checked the health of others. Returns what was said of the last time. */
function judge(timesMs: readonly number[], kind = "crash", between?: CacheEvent): string | null {
  let monoMs = 0;
  const clock = { ...createSystemClock(), now: () => ({ monoMs, wallMs: 0 }) as never };
  const faults = [{ kind }] as never;
  const look = createRhythmWatch({ id: "n1", clock }, { timing: { healthMs: 100 }, faults });
  let said: string | null = null;
  for (monoMs of timesMs) {
    if (between !== undefined) look(between);
    said = look({ type: "cache.health_check.completed", operation: null, nodes: [] } as never);
  }
  return said;
}

test("what a node does again and again comes once in a period", () => {
  expect(judge([30])).toBeNull();
  expect(judge([30, 130, 231])).toBeNull();
  expect(judge([30, 80])).toBe('n1 did the work "health" again after 50 ms, and not after 100 ms');
  expect(judge([30, 330])).toBe('n1 did the work "health" again after 300 ms, and not after 100 ms');
});

test("it may be late where a machine stands still, and early once it has begun anew", () => {
  expect(judge([30, 330], "pause")).toBeNull();
  expect(judge([30, 80], "pause")).not.toBeNull();
  const restarted = { type: "cache.background.restarted", operation: null, process: "health" } as never;
  expect(judge([30, 80], "crash", restarted)).toBeNull();
});
