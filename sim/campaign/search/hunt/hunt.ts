import { performance } from "node:perf_hooks";
import { type CampaignOptions, type CampaignReport, runCampaign } from "../campaign.ts";
import type { Finding, IsExpected } from "../findings.ts";
import { rowFindings } from "../findings.ts";
import { rowOf, type SeedResults } from "../ledger.ts";
import { type Job, SEEDS_MAX, type Shard } from "../../../engine/registry/job.ts";
import { createSchedule } from "../schedule.ts";
import { createHuntLedger, type EarlierHunt } from "./hunt-ledger.ts";
import { createHuntSeeds } from "./hunt-seeds.ts";

export interface HuntOptions {
  readonly jobs: readonly Job[];
  readonly isStrict: boolean;
  readonly isExpected: IsExpected;
  /** Which of several machines this is. */
  readonly shard: Shard;
  /** Default: 1. A hunt that goes on needs the one that it began with. */
  readonly firstSeed?: number;
  /** What the hunt had found when it was last stopped, and the last seed that it had run. */
  readonly earlier:
    (EarlierHunt & { readonly lastSeed: number; readonly findings: readonly Finding[] }) | null;
}

export type RoundOptions = Pick<
  CampaignOptions,
  | "workers"
  | "systemsModule"
  | "executor"
  | "signal"
  | "timeBudgetMs"
  | "runLimitMs"
  | "onProgress"
  | "onSlowRun"
>;

/** A campaign without a last seed. It runs in rounds, between which others can use this thread. */
export interface Hunt {
  /** Runs until its time is up, the signal comes, or a policy breaks something for the first time. */
  round(options: RoundOptions): Promise<void>;
  /** Everything so far, also during a round. */
  report(): CampaignReport;
  readonly seedCount: number;
}

export function createHunt({ jobs, isStrict, isExpected, shard, firstSeed = 1, earlier }: HuntOptions): Hunt {
  const startedMs = performance.now();
  const ledger = createHuntLedger(jobs, earlier);
  const seeds = createHuntSeeds(shard, earlier?.lastSeed ?? firstSeed - 1, firstSeed);
  const behaviours = ledger.behaviours();
  const claims = jobs.map(({ scenario, weight = scenario.weight }, index) => ({
    weight,
    behaviour: behaviours[index],
  }));
  const schedule = createSchedule(claims, (count) => seeds.take(count));
  const failures = new Set(earlier?.findings.flatMap(failureName));
  let workerCount = 0;

  function failuresIn(job: Job, { tally, failedSeeds }: SeedResults): string[] {
    if (failedSeeds.length === 0) return [];
    return rowFindings(rowOf(job, tally, true), isExpected).flatMap(failureName);
  }

  return {
    async round(options) {
      workerCount = options.executor?.workerCount ?? 0;
      const failed = new AbortController();
      const signals = [failed.signal, ...(options.signal === undefined ? [] : [options.signal])];
      await runCampaign({
        ...options,
        jobs,
        isStrict,
        seeds: { first: seeds.last + 1, last: seeds.last + SEEDS_MAX },
        schedule,
        signal: AbortSignal.any(signals),
        onResults(jobIndex, results) {
          ledger.add(jobIndex, results);
          const known = failures.size;
          for (const name of failuresIn(jobs[jobIndex] as Job, results)) failures.add(name);
          if (failures.size > known) failed.abort();
        },
      });
      schedule.abandonOpen();
    },
    report: () =>
      ledger.report(
        { first: firstSeed, last: Math.max(firstSeed, seeds.last) },
        workerCount,
        performance.now() - startedMs,
      ),
    get seedCount() {
      return ledger.seedCount;
    },
  };
}

/** What was broken by whom, in whatever way. Nothing for what is expected. */
function failureName({ policy, kind, name, isExpected }: Finding): string[] {
  return isExpected ? [] : [JSON.stringify([policy, kind, name])];
}
