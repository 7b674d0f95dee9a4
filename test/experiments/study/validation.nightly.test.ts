import { beforeAll, describe, expect, test } from "vitest";
import { shareInterval } from "../../../sim/cache/validation/comparison.ts";
import { validateCell } from "../../../sim/cache/validation/pbs-cell.ts";
import { runTrials } from "../../../sim/cache/validation/pbs-trials.ts";
import { findVisibility, staleAfter } from "../../../sim/cache/validation/pbs-visibility.ts";
import { holdGuards } from "../../../sim/engine/kernel/guards.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { disk, trials } from "./pbs-setting.ts";

// Each run takes only a few milliseconds, so the guards are put up once for all of them.
beforeAll(() => holdGuards());

describe("the cache with the message latencies published by Bailis et al.", () => {
  test("with R = W = 1, reads the latest write as often as published", async () => {
    const setting = { model: disk, read: 1, write: 1, seed: 1 };
    const atOnce = await runTrials(cacheSystem, setting, trials, () => 0);
    const count = atOnce.consistent.filter(Boolean).length;
    const { low, high } = shareInterval(count, trials.length);
    expect(low).toBeLessThan(0.439);
    expect(high).toBeGreaterThan(0.439);

    // The same trials, waiting: each is stale up to its own edge, and consistent from there on.
    const visibility = await findVisibility(cacheSystem, setting, atOnce, 0.02);
    const [edge = 0] = visibility.longestMs;
    expect(edge).toBeGreaterThan(visibility.fromMs);
    const late = await runTrials(cacheSystem, setting, trials, () => edge + 0.1);
    expect(late.consistent.every(Boolean)).toBe(true);
    const early = await runTrials(cacheSystem, setting, trials, () => visibility.fromMs);
    const stale = early.consistent.filter((isConsistent) => !isConsistent).length;
    expect(stale / trials.length).toBe(staleAfter(visibility, visibility.fromMs));
  });

  test.each([
    ["LNKD-DISK", "agrees"],
    ["LNKD-SSD", "differs"],
  ])("with only 1,000 trials on disks, the t-visibility published for %s %s", async (column, verdict) => {
    const found = await validateCell(cacheSystem, { model: disk, column, read: 1, write: 2 }, 1000);
    expect(found.find(({ what }) => what.endsWith("first of a grid"))?.verdict).toBe(verdict);
  });
});
