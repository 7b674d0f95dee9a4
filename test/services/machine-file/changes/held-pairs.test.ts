/** Which results let `--changed` skip a pair. */
import { expect, test } from "vitest";
import { hasHeld } from "../../../../sim/services/machine-file/changes/held-pairs.ts";
import type { PairResult } from "../../../../sim/services/trials/results.ts";

const COUNT = { request: "POST /a", held: 0, warned: 0, failed: 0 };

test.each<[Partial<PairResult>, boolean]>([
  [{ races: [{ ...COUNT, held: 1, untested: 0 }] }, true],
  [{ orderCount: 0 }, false],
  [{ isUntested: true }, false],
  [{ isSuspect: true }, false],
  [{ isAccepted: true }, false],
  [{ warning: "It is slow." }, false],
  [{ races: [{ ...COUNT, warned: 1, untested: 0 }] }, false],
  [{ faults: [{ ...COUNT, fault: "kill", failed: 1 }] }, false],
])("a race test with the result %j counts as passed: %s", (result, expected) => {
  expect(hasHeld({ orderCount: 2, isSuspect: false, ...result })).toBe(expected);
});
