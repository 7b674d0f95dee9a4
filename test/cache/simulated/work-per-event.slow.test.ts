import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { abd } from "../../../src/policies/abd.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

/** In this plan, a node restarts from a whole journal with all keys. */
async function violationsWith(recordsPerStep: number) {
  const loaded = loadedScenario("large-store");
  const cluster = { ...loaded.cluster, durability: "journal", ttlMode: "absolute" } as const;
  const checked = invariants.filter(({ name }) => name === "bounds");
  const plan = drawPlan(
    { ...loaded, cluster },
    { seed: 4_242_101, system: plainCache, policy: "abd", invariants: abd.promises },
  );
  const { violations } = await run(
    { ...plan, thresholds: { ...plan.thresholds, recordsPerStep } },
    { system: cacheSystem, invariants: checked },
  );
  return violations.map(({ summary }) => summary);
}

test("a monitor's reads of the write-ahead log do not count as the node's work per event", async () => {
  expect(await violationsWith(32)).toEqual([]);
});

test("a node that scans its whole store in one event is reported", async () => {
  expect(await violationsWith(1000)).toContainEqual(expect.stringContaining("records touched in one event"));
});
