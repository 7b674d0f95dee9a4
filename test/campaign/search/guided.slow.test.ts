import { expect, test } from "vitest";
import { runCampaign } from "../../../sim/campaign/search/campaign.ts";
import type { Executor } from "../../../sim/campaign/search/executor.ts";
import { createLearner } from "../../../sim/campaign/search/guided/learner.ts";
import { runBatch } from "../../../sim/campaign/search/run-batch.ts";
import { partsOf, variedSeed } from "../../../sim/engine/plan/vary/varied-seed.ts";
import { createControl } from "../../../sim/engine/threads/control.ts";
import { loadedScenario, scenarioNames } from "../../support/scenario-files.ts";
import { everyNth } from "../../support/every-nth.ts";
import { registry, testVariedPlans } from "./varied-plans.ts";

const scenario = { ...loadedScenario("crash-restart"), strategy: "guided" };

/** Takes several batches at a time, as threads do, and runs the latest first. */
function executorWith(slotCount: number): Executor {
  const control = createControl(slotCount);
  let waiting: (() => Promise<() => void>)[] = [];
  async function runAll(): Promise<void> {
    const ends: (() => void)[] = [];
    const taken = waiting.toReversed();
    waiting = [];
    for (const work of taken) ends.push(await work());
    // Nothing else may happen in this thread during a run.
    for (const end of ends) end();
  }
  return {
    slotCount,
    workerCount: slotCount,
    control,
    execute(task) {
      if (waiting.length === 0) setImmediate(() => void runAll());
      return new Promise((resolve) => {
        waiting.push(async () => {
          const result = await runBatch(task, registry, control);
          return () => resolve(result);
        });
      });
    },
    close: async () => undefined,
  };
}

/** Three generations. */
const SEEDS = { first: 1, last: 36 };

async function reportWith(slotCount: number, batchMs: number) {
  const { timings: _, ...report } = await runCampaign({
    jobs: [{ scenario, policy: "naive" }],
    seeds: SEEDS,

    executor: executorWith(slotCount),
    batchMs,
  });
  return report;
}

test("a guided campaign has the same result with any number of workers", async () => {
  const report = await reportWith(1, 1000);
  expect(report.rows[0]?.tally.seedCount).toBe(SEEDS.last);
  expect(JSON.stringify(await reportWith(3, 0))).toBe(JSON.stringify(report));
});

test("a guided search varies only the plans that were the first to reach a new state transition", () => {
  const learner = createLearner({ first: 1, last: 1000 });
  const seeds = Array.from({ length: 64 }, (_, index) => {
    const seed = index + 1;
    const planSeed = learner.seedFor(seed);
    learner.learn(seed, { features: [], counts: [], transitions: seed === 3 || seed === 30 ? [seed] : [] });
    return planSeed;
  });
  expect(seeds.slice(0, 16)).toEqual(Array.from({ length: 16 }, (_, index) => index + 1));
  const firsts = seeds
    .slice(32)
    .map((seed) => partsOf(seed))
    .filter(({ variations }) => variations.length > 0);
  expect(firsts.length).toBeGreaterThan(8);
  expect(firsts.every(({ first }) => first === 3 || first === partsOf(seeds[29] as number).first)).toBe(true);
});

test("a mutated plan's seed encodes the original seed and up to three mutation steps", () => {
  const once = variedSeed(17, 0.5);
  const twice = variedSeed(once, 0);
  expect(partsOf(17)).toEqual({ first: 17, variations: [] });
  expect(partsOf(twice)).toEqual({ first: 17, variations: [64, 1] });
  const full = variedSeed(twice, 0.999);
  expect(partsOf(full)).toEqual({ first: 17, variations: [64, 1, 127] });
  expect(partsOf(variedSeed(full, 0))).toEqual({ first: 17, variations: [64, 1, 1] });
});

testVariedPlans(everyNth(scenarioNames, 8));
