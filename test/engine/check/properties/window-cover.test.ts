import assert from "node:assert/strict";
import fc from "fast-check";
import { expect, test } from "vitest";
import { findShortage } from "../../../../sim/engine/check/register/window-cover.ts";
import type { TimeSpan } from "../../../../sim/engine/kernel/time-span.ts";

const SEED = 20260118;

function spans(lengthMax: number, countMax: number): fc.Arbitrary<TimeSpan[]> {
  const span = fc
    .tuple(fc.integer({ min: 0, max: 12 }), fc.integer({ min: 0, max: lengthMax }))
    .map(([fromUs, length]) => ({ fromUs, untilUs: fromUs + length }));
  return fc.array(span, { maxLength: countMax, size: "max" });
}

function isIn(us: number, { fromUs, untilUs }: TimeSpan): boolean {
  return fromUs <= us && us <= untilUs;
}

/** Tries every moment for every source. */
function canServe(windows: readonly TimeSpan[], sources: readonly TimeSpan[]): boolean {
  const [source, ...others] = sources;
  if (source === undefined || windows.length === 0) return windows.length === 0;
  for (let us = source.fromUs; us <= source.untilUs; us++) {
    if (
      canServe(
        windows.filter((window) => !isIn(us, window)),
        others,
      )
    ) {
      return true;
    }
  }
  return false;
}

test("matching each time window to its own overlapping event agrees with brute force", () => {
  let shortages = 0;
  let services = 0;
  fc.assert(
    fc.property(spans(4, 5), spans(8, 4), (windows, sources) => {
      const shortage = findShortage(windows, sources);
      assert.equal(shortage === null, canServe(windows, sources));
      if (shortage === null) {
        services++;
        return;
      }
      shortages++;
      const inOrder = [...shortage.windows].sort((a, b) => a.fromUs - b.fromUs);
      inOrder.forEach((window, index) => {
        const next = inOrder[index + 1];
        if (next !== undefined) expect(window.untilUs).toBeLessThan(next.fromUs);
      });
      const reaching = sources.filter((source) =>
        inOrder.some((window) => source.fromUs <= window.untilUs && window.fromUs <= source.untilUs),
      );
      assert.equal(shortage.sources.length, shortage.windows.length - 1);
      assert.deepEqual(new Set(shortage.sources), new Set(reaching));
    }),
    { seed: SEED, numRuns: 4000 },
  );
  expect(shortages).toBeGreaterThan(400);
  expect(services).toBeGreaterThan(400);
});
