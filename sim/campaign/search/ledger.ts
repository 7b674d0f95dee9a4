import {
  countSeeds,
  type Job,
  type SeedRange,
  overridesOf,
  type ScenarioOverrides,
} from "../../engine/registry/job.ts";
import { pathsOf, type ReleasePaths } from "../../engine/contract/release.ts";
import { emptyTally, mergeTallies, type JobTally } from "./tally.ts";

/** A row of a campaign's table: all results of one job. */
export interface CampaignRow extends ScenarioOverrides {
  readonly scenario: string;
  readonly policy: string;
  /** The path of the system, if it is the user's own. */
  readonly system?: string | undefined;
  /** The number of replicas of each key. A policy's guarantees may depend on it. */
  readonly replication: number;
  /** The paths of other releases, by name. */
  readonly releases?: ReleasePaths | undefined;
  readonly tally: JobTally;
  /** False if the campaign was stopped before the row's last seed. */
  readonly isComplete: boolean;
}

/**
 * The result of a campaign. Everything except `timings` depends only on the jobs and the seeds, and not on
 * the number of workers, unless the campaign was stopped.
 */
export interface CampaignReport {
  readonly seeds: SeedRange;
  readonly isComplete: boolean;
  /** Why the campaign stopped early, or null if the report is complete. */
  readonly stoppedBy: StoppedBy | null;
  /** The rows, in job order. If the campaign was stopped, only the jobs that had started have a row. */
  readonly rows: readonly CampaignRow[];
  readonly timings: {
    readonly workers: number;
    readonly elapsedMs: number;
    /** For each row, the total time that all workers spent on its runs. */
    readonly busyMs: readonly number[];
  };
}

export const NOTHING_RUN = {
  isComplete: true,
  stoppedBy: null,
  rows: [],
  timings: { workers: 0, elapsedMs: 0, busyMs: [] },
};

/** The reason why a campaign stopped early: a signal, the time budget, or the failure limit. */
export type StoppedBy = "signal" | "time" | "failures";

export interface SeedResults {
  readonly seeds: SeedRange;
  readonly tally: JobTally;
  /** The time spent generating, running and checking plans, excluding determinism reruns. */
  readonly busyMs: number;
  readonly failedSeeds: readonly number[];
  /** For each request pair that was tried to its end, whether it has a verdict. */
  readonly verdicts?: ReadonlyMap<number, boolean>;
  /** For the pairs of a stage: the bugs that they have confirmed. */
  readonly confirmed?: readonly string[];
  /** Set if an earlier command tried these request pairs, and this one continues its search. */
  readonly isReused?: boolean;
}

/**
 * Identifies the last seed to run in a campaign that stops early because it has reached its limit of failed
 * seeds.
 */
export interface CampaignEnd {
  readonly jobIndex: number;
  readonly seed: number;
}

/** Adds up the results of batches, in whatever order they arrive. */
export interface Ledger {
  begin(jobIndex: number): void;
  add(jobIndex: number, part: SeedResults): void;
  tallyOf(jobIndex: number): JobTally;
  /** The rows of all jobs that have begun, in the order of the jobs. */
  rows(): readonly CampaignRow[];
  /** The time spent on each of those rows. */
  busyMs(): readonly number[];
  /**
   * The seed at which the failure limit is reached, counting in job and seed order. Null until all earlier
   * seeds have results.
   */
  readonly cut: CampaignEnd | null;
  /**
   * Discards all results after the seed at which the failure limit was reached (`cut`). Returns any earlier
   * seeds whose results had to be discarded too, and which must run again.
   */
  cutOff(cut: CampaignEnd): SeedRange | null;
  readonly seedsDone: number;
  readonly isComplete: boolean;
}

interface Entry {
  /**
   * The results of individual batches, in any order. They are only kept if there is a failure limit, for
   * `cutOff`.
   */
  parts: SeedResults[];
  tally: JobTally;
  busyMs: number;
  hasBegun: boolean;
}

export interface LedgerOptions {
  readonly jobs: readonly Job[];
  readonly seeds: SeedRange;
  /** The results of these jobs from earlier seeds. */
  readonly earlier?: Pick<CampaignReport, "rows" | "timings"> | undefined;
  /** The campaign ends after this many failed seeds. Null means no limit. */
  readonly failuresMax: number | null;
}

export function rowOf(job: Job, tally: JobTally, isComplete: boolean): CampaignRow {
  const { scenario, policy, system } = job;
  const { replication } = scenario.cluster;
  const asked = {
    ...(system !== undefined && { system }),
    ...overridesOf(job),
    ...(scenario.releases !== undefined && { releases: pathsOf(scenario.releases) }),
  };
  return { scenario: scenario.name, policy, replication, ...asked, tally, isComplete };
}

export function createLedger({ jobs, seeds, earlier, failuresMax }: LedgerOptions): Ledger {
  const seedsOf = (jobIndex: number): SeedRange => jobs[jobIndex]?.seeds ?? seeds;
  const entries = jobs.map(({ scenario, policy }): Entry => {
    const at =
      earlier?.rows.findIndex((each) => each.scenario === scenario.name && each.policy === policy) ?? -1;
    return {
      parts: [],
      tally: earlier?.rows[at]?.tally ?? emptyTally,
      busyMs: earlier?.timings.busyMs[at] ?? 0,
      hasBegun: at >= 0,
    };
  });
  let cut: CampaignEnd | null = null;

  const entryOf = (jobIndex: number): Entry => entries[jobIndex] as Entry;
  const isDone = (entry: Entry, index: number): boolean =>
    entry.tally.seedCount === countSeeds(seedsOf(index));

  function count(entry: Entry, { tally, busyMs }: SeedResults): void {
    entry.tally = mergeTallies(entry.tally, tally);
    entry.busyMs += busyMs;
  }

  /**
   * Finds the seed at which the failure limit is reached, in job and seed order. Null if an earlier seed has
   * no result yet.
   */
  function findCut(failuresAllowed: number): CampaignEnd | null {
    let failures = 0;
    for (const [jobIndex, { parts }] of entries.entries()) {
      let next = seedsOf(jobIndex).first;
      for (const part of parts.toSorted((a, b) => a.seeds.first - b.seeds.first)) {
        if (part.seeds.first !== next) return null;
        const seed = part.failedSeeds[failuresAllowed - failures - 1];
        if (seed !== undefined) return { jobIndex, seed };
        failures += part.failedSeeds.length;
        next = part.seeds.last + 1;
      }
      if (next <= seedsOf(jobIndex).last) return null;
    }
    return null;
  }

  return {
    begin(jobIndex) {
      entryOf(jobIndex).hasBegun = true;
    },
    add(jobIndex, part) {
      const entry = entryOf(jobIndex);
      count(entry, part);
      if (failuresMax !== null) {
        entry.parts.push(part);
        cut ??= findCut(failuresMax);
      }
    },
    tallyOf: (jobIndex) => entryOf(jobIndex).tally,
    rows: () =>
      entries.flatMap((entry, index) =>
        entry.hasBegun ? rowOf(jobs[index] as Job, entry.tally, isDone(entry, index)) : [],
      ),
    busyMs: () => entries.flatMap(({ hasBegun, busyMs }) => (hasBegun ? busyMs : [])),
    get cut() {
      return cut;
    },
    cutOff({ jobIndex, seed }) {
      for (const [index, entry] of entries.entries()) {
        if (index < jobIndex) continue;
        const kept = index === jobIndex ? entry.parts.filter(({ seeds: { last } }) => last <= seed) : [];
        Object.assign(entry, { parts: [], tally: emptyTally, busyMs: 0, hasBegun: index === jobIndex });
        for (const part of kept) count(entry, part);
      }
      const next = seedsOf(jobIndex).first + entryOf(jobIndex).tally.seedCount;
      return next > seed ? null : { first: next, last: seed };
    },
    get seedsDone() {
      return entries.reduce((total, { tally }) => total + tally.seedCount, 0);
    },
    get isComplete() {
      return entries.every(isDone);
    },
  };
}
