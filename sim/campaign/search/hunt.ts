import { performance } from "node:perf_hooks";
import { type Job, type SeedRange, SEEDS_MAX, type Shard } from "../../engine/registry/job.ts";
import { isOfPolicyFile } from "../../engine/registry/policy-scenarios.ts";
import { type CampaignOptions, runCampaign } from "./campaign.ts";
import { type CampaignDocument, documentFindings } from "./document/document.ts";
import type { IsExpected } from "../../engine/registry/expected-violations.ts";
import { type Finding, rowFindings } from "./findings.ts";
import { type CampaignReport, rowOf, NOTHING_RUN } from "./ledger.ts";
import { casesFirst, createSchedule, leaderlessDemand, type TakeSeeds, waitsForOpening } from "./schedule.ts";

export interface HuntOptions {
  readonly jobs: readonly Job[];
  readonly isStrict: boolean;
  readonly isExpected: IsExpected;
  readonly shard: Shard;
  /** The first seed, unless an earlier search is resumed. Default: 1. */
  readonly firstSeed?: number | undefined;
  /** The report from when the search was last stopped, or null for a new search. */
  readonly earlier: CampaignDocument | null;
}

/**
 * An open-ended search for failures, which has no last seed. It runs in rounds, so that the caller can do
 * other work between them.
 */
export interface Hunt {
  /** Runs seeds until the time is up, the signal aborts, or a policy has a new kind of failure. */
  round(options: Omit<CampaignOptions, "jobs" | "seeds">): Promise<void>;
  /** The results up to the latest checkpoint, or to the end of the latest round. */
  report(): CampaignReport;
  readonly seedCount: number;
}

export function createHunt({ jobs, isStrict, isExpected, shard, firstSeed = 1, earlier }: HuntOptions): Hunt {
  let soFar: Pick<CampaignReport, "rows" | "timings"> = earlier ?? NOTHING_RUN;
  const startedMs = performance.now() - soFar.timings.elapsedMs;
  const { first, last } = earlier?.campaign.seeds ?? { first: firstSeed, last: firstSeed - 1 };
  const seeds = createHuntSeeds(shard, last, first);

  const listed = new Map<number, Iterator<SeedRange, undefined>>();
  const claims = jobs.map((job, jobIndex) => {
    const { scenario, policy, system, firstTurn, weight = scenario.weight } = job;
    const row = soFar.rows.find((each) => each.scenario === scenario.name && each.policy === policy);
    const { caseCount = 0 } = job;
    if ((row?.tally.seedCount ?? 0) < caseCount) listed.set(jobIndex, reserving(seeds, caseCount));
    return {
      weight,
      firstTurn: row === undefined ? firstTurn : undefined,
      goesFirst: listed.has(jobIndex) ? casesFirst(job) : undefined,
      waits: earlier === null ? waitsForOpening(job, jobs) : undefined,
      ifLeaderless: leaderlessDemand(job),
      isOwnPolicy: isOfPolicyFile({ policy, system }),
      behaviour: row?.tally.behaviour,
    };
  });
  const take: TakeSeeds = (count, jobIndex) => listed.get(jobIndex)?.next().value ?? seeds.take(count);
  const schedule = createSchedule(claims, take, true);
  const failures = new Set(earlier === null ? [] : documentFindings(earlier).flatMap(failureName));

  return {
    async round({ signal, onCheckpoint, ...options }) {
      const failed = new AbortController();
      soFar = await runCampaign({
        ...options,
        jobs,
        isStrict,
        seeds: { first: seeds.last + 1, last: seeds.last + SEEDS_MAX },
        schedule,
        earlier: soFar,
        signal: AbortSignal.any([failed.signal, ...(signal === undefined ? [] : [signal])]),
        onCheckpoint(report) {
          soFar = report;
          onCheckpoint?.(report);
        },
        onResults(jobIndex, { tally, failedSeeds }) {
          if (failedSeeds.length === 0) return;
          const knownCount = failures.size;
          const found = rowFindings(rowOf(jobs[jobIndex] as Job, tally, true), isExpected);
          for (const name of found.flatMap(failureName)) failures.add(name);
          if (failures.size > knownCount) failed.abort();
        },
      });
      schedule.abandonOpen();
    },
    report() {
      const { rows, timings } = soFar;
      const hasRun = (_: unknown, index: number): boolean => rows[index]?.tally.seedCount !== 0;
      // This search is open-ended and has no planned seed range, so the report always counts as complete.
      return {
        seeds: { first, last: Math.max(first, seeds.last) },
        isComplete: true,
        stoppedBy: null,
        rows: rows.filter(hasRun).map((row) => ({ ...row, isComplete: true })),
        timings: {
          ...timings,
          elapsedMs: performance.now() - startedMs,
          busyMs: timings.busyMs.filter(hasRun),
        },
      };
    },
    get seedCount() {
      return soFar.rows.reduce((sum, { tally }) => sum + tally.seedCount, 0);
    },
  };
}

/**
 * Returns a one-element list with a key made of the failure's policy, kind and invariant name, or an empty
 * list if the violation is expected.
 */
function failureName({ policy, kind, name, isExpected }: Finding): string[] {
  return isExpected ? [] : [JSON.stringify([policy, kind, name])];
}

/**
 * Allocates the seeds of an open-ended search. Every batch takes the next seeds whatever its job, so a larger
 * seed was taken later. Shards take alternating blocks, so their seeds never overlap and stay roughly in time
 * order.
 */
interface HuntSeeds {
  /** Takes the next seeds, at most `count` of them. */
  take(count: number): SeedRange;
  /** The last seed that was taken. */
  readonly last: number;
}

/**
 * Sets aside consecutive seeds when the first is needed, and hands them out one by one. The seed selects the
 * simple case, so a job that took turns with the others would skip some cases and repeat the rest.
 */
function* reserving(seeds: HuntSeeds, count: number): Generator<SeedRange, undefined> {
  yield* Array.from({ length: count }, () => seeds.take(1));
}

const BLOCK = 100;

/**
 * Creates the allocator of one shard's seeds for an open-ended search.
 * @param last the last seed that the search has already run, or `firstSeed - 1` if it is new
 * @param firstSeed the first seed of the first shard
 */
export function createHuntSeeds({ index, count }: Shard, last: number, firstSeed = 1): HuntSeeds {
  const round = BLOCK * count;
  const endOf = (turn: number): number => firstSeed - 1 + turn * round + index * BLOCK;
  let turn = last < firstSeed ? -1 : Math.floor((last - firstSeed) / round);
  let next = last + 1;
  return {
    take(wanted) {
      if (turn < 0 || next > endOf(turn)) next = endOf(++turn) - BLOCK + 1;
      const first = next;
      next = Math.min(endOf(turn) + 1, first + wanted);
      return { first, last: next - 1 };
    },
    get last() {
      return next - 1;
    },
  };
}
