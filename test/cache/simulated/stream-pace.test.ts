import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { watchPace } from "../../../sim/cache/monitors/stream-pace.ts";
import type { Message } from "../../../src/index.ts";
import { NO_HOOKS } from "../../../src/base/hooks.ts";
import { DEFAULT_TIMING } from "../../../src/base/options.ts";

/** What it is notified of when a write is sent again after these waits, and forgotten after the last one. */
function reportsAfter(waitsMs: readonly number[], writesPerRound = 64): readonly string[] {
  const reported: string[] = [];
  const clock = createControlledClock(0);
  const timing = { ...DEFAULT_TIMING, retryMs: 100, repairMs: 500 };
  const hooks = { ...NO_HOOKS, sizes: { writesPerRound } };
  const kit = { self: "n1", clock, timing, hooks };
  const pace = watchPace(kit, { faults: [] }, (contradiction) => void reported.push(contradiction));
  const message = { type: "policy", kind: "append", request: 1 } as Message;
  for (const waitMs of waitsMs) {
    for (const replica of ["n2", "n3"]) pace.sent(replica, message);
    clock.advanceBy(waitMs);
  }
  pace.forgotten(1);
  return reported;
}

const problem = (what: string): string => `n1 had a write on its way, and ${what}`;

test("a write is sent again more and more slowly", () => {
  expect(reportsAfter([0, 200, 400, 500, 500, 10])).toEqual([]);
  expect(reportsAfter([100, 100, 10])).toEqual([
    problem("sent it again after 100 ms, and not after 200 to 200 ms"),
  ]);
});

test("a write that is not sent again in time is notified of", () => {
  expect(reportsAfter([300])).toEqual([
    problem("did not send it again after 300 ms, and not after 0 to 100 ms"),
  ]);
  // There is no room for it in a round.
  expect(reportsAfter([300], 0)).toEqual([]);
});
