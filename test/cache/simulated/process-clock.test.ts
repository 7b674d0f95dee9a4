import { expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { Clock } from "@phyxius/clock";
import { createCache, openCache, policies } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

/** Writes many keys with one call. */
const operations = [{ id: "c1#1", client: "c1", atMs: 100, f: "types", key: "k", input: { value: "c1:1" } }];
const phases = { healMs: 1500, settleMs: 2500, endMs: 3500 };

/** @param change what the node has in place of this clock */
async function brokenWith(thresholds: Readonly<Record<string, number>>, change = (clock: Clock) => clock) {
  const system = createCacheSystem(policies, {
    createCache: (options) =>
      createCache({ ...options, ...(options.clock && { clock: change(options.clock) }) }),
    openCache,
  });
  const { violations } = await run(cachePlan({ operations, thresholds, phases }), { system, invariants });
  return violations.map(({ invariant }) => invariant);
}

test("with a limit on work per event loop turn, a node yields and violates no invariant", async () => {
  let waits = 0;
  const counting = (clock: Clock): Clock => ({
    ...clock,
    giveWay() {
      const turn = clock.giveWay?.() ?? null;
      if (turn !== null) waits++;
      return turn;
    },
  });
  expect(await brokenWith({}, counting)).toEqual([]);
  expect(waits).toBe(0);
  expect(await brokenWith({ workPerTurn: 1 }, counting)).toEqual([]);
  expect(waits).toBeGreaterThan(0);
});

test("a node that never resumes after yielding violates operations-end", async () => {
  const giveWay = () => new Promise<void>(() => {});
  expect(await brokenWith({ workPerTurn: 1 }, (clock) => ({ ...clock, giveWay }))).toContain(
    "operations-end",
  );
});

test("a node whose timers keep the process alive violates no-leftovers", async () => {
  const change = (clock: Clock): Clock => ({ ...clock, background: undefined });
  expect(await brokenWith({ workPerTurn: 1 }, change)).toContain("no-leftovers");
});
