import { createControlledClock, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { watchWaitingReads } from "../../../sim/cache/monitors/waiting-reads.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import { DEFAULT_TIMING } from "../../../src/base/options.ts";

const REPORTED = 'n1 let a read of "k" wait for the answers to others, and did not ask anew';

/** What it is notified of when a read has waited for so long, and then either asks or gives up. */
function reportsAfter(
  waitedMs: number,
  isAsked: boolean,
  kind = "loss",
  gather: object | null = {},
): readonly string[] {
  const reported: string[] = [];
  const clock = createControlledClock(0);
  const kit = { self: "n1", clock, timing: { ...DEFAULT_TIMING, retryMs: 100 } };
  const faults = [{ kind, startMs: 0, endMs: 1 }] as unknown as Plan["faults"];
  const reads = watchWaitingReads(kit, { faults }, (contradiction) => void reported.push(contradiction));
  let end = (): void => {};
  const context = { defer: (work: () => void) => (end = work) };
  reads.began({ key: "k", context, gather } as unknown as Operation);
  clock.advanceBy(ms(waitedMs));
  if (isAsked) reads.asked("k");
  clock.advanceBy(ms(1000));
  end();
  return reported;
}

test("a read that waits for others is asked for in time", () => {
  expect(reportsAfter(200, true)).toEqual([]);
  expect(reportsAfter(201, true)).toEqual([REPORTED]);
  expect(reportsAfter(0, false)).toEqual([REPORTED]);
});

test("a read that waits for others can tell who is silent", () => {
  const reported = 'n1 waited for owners with a read of "k", and could not say for whom';
  expect(reportsAfter(100, true, "loss", null)).toEqual([reported]);
});

test("a machine that stands still may be late", () => {
  expect(reportsAfter(1000, true, "pause")).toEqual([]);
});
