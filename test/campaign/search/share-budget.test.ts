import { expect, test } from "vitest";
import { shareBudget } from "../../../sim/campaign/search/schedule.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { countSeeds } from "../../../sim/engine/registry/job.ts";
import { toyScenario } from "./toy-harness.ts";

const MS_PER_SEED = 10;
const SEEDS = { first: 1, last: 100 };

/** How many seeds each of three jobs has had when the time is over. The last one has this bound. */
function seedsAfter(budgetMs: number, bound: string): number[] {
  const scenario = toyScenario("one");
  const jobs = [scenario, scenario, { ...scenario, expect: [bound] }].map((each) => ({
    scenario: each,
    policy: "central",
  }));
  let leftMs = budgetMs;
  const schedule = shareBudget(jobs, SEEDS, () => leftMs);
  const counts = [0, 0, 0];
  for (let { value } = schedule.next(); value !== undefined && leftMs > 0; { value } = schedule.next()) {
    const { jobIndex, seeds } = value;
    const seedCount = countSeeds(seeds);
    const busyMs = seedCount * MS_PER_SEED;
    schedule.add(jobIndex, { seeds, tally: { ...emptyTally, seedCount }, busyMs, failedSeeds: [] });
    counts[jobIndex] = (counts[jobIndex] ?? 0) + seedCount;
    leftMs -= busyMs;
  }
  return counts;
}

test("a scenario with a p99 limit runs all its seeds when time allows, while other scenarios still get some", () => {
  const [one = 0, other = 0, bounded] = seedsAfter(1200, "read-p99 < 5ms");
  expect(bounded).toBe(100);
  expect(Math.min(one, other)).toBeGreaterThan(5);
});

test("when time is short, a scenario with a p99 limit does not starve the other scenarios of seeds", () => {
  expect(Math.min(...seedsAfter(900, "read-p99 < 5ms"))).toBeGreaterThan(20);
});
