import { expectationsFor } from "../../engine/check/measures/expectations.ts";
import { countSeeds, type Job, type SeedRange } from "../../engine/registry/job.ts";
import { createSchedule, sameSeeds, type Schedule } from "./schedule.ts";

/**
 * Shares a time budget among the jobs of a campaign. One after the other, the later jobs would get nothing of it.
 *
 * A bound on all runs together is judged only when its job has had all seeds. So such a job goes first, if the time is enough for that.
 *
 * @param leftMs the rest of the budget, summed over the workers
 */
export function shareBudget(jobs: readonly Job[], seeds: SeedRange, leftMs: () => number): Schedule {
  const canEnd = (takenCount: number, msPerSeed: number): boolean =>
    (countSeeds(seeds) - takenCount) * msPerSeed <= leftMs();
  const claims = jobs.map(({ scenario, policy, weight = scenario.weight }) => {
    const needsAll = expectationsFor(scenario, policy).some(({ measure }) => measure.isOfRun !== true);
    return { weight, goesFirst: needsAll ? canEnd : undefined };
  });
  return createSchedule(claims, sameSeeds(seeds));
}
