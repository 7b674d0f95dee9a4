/**
 * Shares time among jobs, for a hunt or a campaign with a time budget. A job gets the more, the greater the weight of its
 * scenario is and the more behaviour its latest runs were the first to show. A job whose runs test nothing waits until
 * no other is left.
 *
 * This is stride scheduling (Waldspurger and Weihl, 1995): each job has a clock that runs slower the greater its weight
 * is, and the job whose clock is furthest behind comes next.
 */
import { countSeeds, type Job, type SeedRange } from "../../engine/registry/job.ts";
import { expectationsFor } from "../../engine/check/measures/expectations.ts";
import { isOfPolicyFile } from "../../engine/registry/policy-scenarios.ts";
import { type Batch, seedsPerSearch } from "./batches.ts";
import { type BehaviourTally, mergeBehaviours, noBehaviour } from "./behaviour-tally.ts";
import type { SeedResults } from "./ledger.ts";
import { countTransitions } from "./novelty.ts";

export interface Schedule extends Iterator<Batch, undefined> {
  add(jobIndex: number, results: SeedResults): void;
  /** The seeds that were handed out and have no results will get none. */
  abandonOpen(): void;
}

/** What a job gets its time for. */
export interface Claim {
  /** Of its scenario. */
  readonly weight: number;
  /** The number of seeds in each batch. Default: as many as take about two seconds. */
  readonly batchSize?: number | undefined;
  /** When its first run is due, whatever its weight. At 1, a job of weight 1 has earned the time of an average run. */
  readonly firstTurn?: number | undefined;
  /** What it has shown before. Default: nothing. */
  readonly behaviour?: BehaviourTally | undefined;
  /** Whether a run that does not use the policy is wasted. Under a built-in policy, such a run still tests the system. */
  readonly needsPolicy?: boolean | undefined;
  /** Whether it runs before all others now, when so many seeds were handed out and each takes so long. Default: never. */
  readonly goesFirst?: ((takenCount: number, msPerSeed: number) => boolean) | undefined;
}

/** Hands out the next seeds of a job, at most `count`. Null if it has no more. */
export type TakeSeeds = (count: number, jobIndex: number) => SeedRange | null;

/** Each job takes the same seeds, in their order, unless it has its own. */
export function sameSeeds(seeds: SeedRange, jobs: readonly Job[] = []): TakeSeeds {
  const nextOf = new Map<number, number>();
  return (count, jobIndex) => {
    const { first, last } = jobs[jobIndex]?.seeds ?? seeds;
    const next = nextOf.get(jobIndex) ?? first;
    if (next > last) return null;
    nextOf.set(jobIndex, next + count);
    return { first: next, last: Math.min(last, next + count - 1) };
  };
}

interface Share extends Pick<Claim, "goesFirst" | "batchSize" | "needsPolicy" | "firstTurn"> {
  /** How many runs have tested nothing. Null once a run has tested something. */
  wastedCount: number | null;
  readonly weight: number;
  /** The time of the runs that have ended, divided by the weight that the job had then. */
  clock: number;
  takenCount: number;
  /** The seeds that were handed out and have no results yet. */
  openCount: number;
  spentMs: number;
  behaviour: BehaviourTally;
  /** New transitions a second, in the latest batches. Null while almost all are new. */
  newPerSecond: number | null;
  /** Null before its first results. */
  msPerSeed: number | null;
}

/** How long a batch should take. */
const BATCH_MS = 2000;
/** It takes at most this share of the time that its job has had, so that the shares are right whenever the time is over. */
const BATCH_SHARE = 0.25;
const BATCH_SEEDS_MAX = 100;
const MS_PER_SEED_FIRST = 100;
/** Its multiples spread evenly. So the first runs are of all scenarios, and not of the first few under each subject. */
const GOLDEN_RATIO = 1.618_034;
/** In so much time, each job shows much for the first time, which says nothing about it. */
const FAMILIAR_AFTER_MS = 4000;
/** The weight of the latest batch in averages. */
const LATEST = 0.2;
/** What counts at most, and at least, for a job that shows more than the mean, or nothing new. */
const NOVELTY_MIN = 0.1;
const NOVELTY_MAX = 10;
/** One run may skip all its operations by chance. */
const WASTED_RUNS_MAX = 3;

/** @param isEndless no time limit will keep a job from running, so light jobs can wait until their weight has earned them a whole run */
export function createSchedule(claims: readonly Claim[], take: TakeSeeds, isEndless = false): Schedule {
  const shares = claims.map(
    ({ weight, behaviour = noBehaviour, goesFirst, batchSize, needsPolicy, firstTurn }, index): Share => ({
      firstTurn,
      needsPolicy,
      wastedCount: 0,
      weight,
      clock: ((index * GOLDEN_RATIO) % 1) / weight,
      goesFirst,
      batchSize,
      takenCount: 0,
      openCount: 0,
      spentMs: 0,
      behaviour,
      newPerSecond: null,
      msPerSeed: null,
    }),
  );
  /** The jobs that may have seeds left. */
  let waiting = shares;
  let meanNewPerSecond = 0;
  /** How long the latest first runs of jobs took. */
  let firstRunMs: number | null = null;
  /** The mean of all first runs paces the early ones. With a moving average, heavy jobs would take over after each slow run. */
  const firstRuns = { count: 1, totalMs: MS_PER_SEED_FIRST };

  function weightOf({ weight, newPerSecond }: Share): number {
    if (newPerSecond === null || !(meanNewPerSecond > 0)) return weight;
    // Whoever gave a scenario more weight may know of something that transitions do not show.
    const least = weight > 1 ? 1 : NOVELTY_MIN;
    return weight * Math.min(NOVELTY_MAX, Math.max(least, newPerSecond / meanNewPerSecond));
  }

  /** Where its clock will be after one more run. So jobs of greater weight begin. */
  function dueOf(share: Share): number {
    if (share.firstTurn !== undefined && share.takenCount === 0)
      return (share.firstTurn * firstRuns.totalMs) / firstRuns.count;
    // A hundred light jobs would all begin at once, and use up a policy's minute. Their first clocks spread them over the time of a run.
    if (share.needsPolicy === true && share.takenCount === 0 && firstRunMs !== null)
      return share.clock * firstRunMs;
    const guessedMs = Math.max(MS_PER_SEED_FIRST, isEndless ? (firstRunMs ?? 0) : 0);
    return share.clock + ((share.openCount + 1) * (share.msPerSeed ?? guessedMs)) / weightOf(share);
  }

  return {
    next() {
      while (waiting.length > 0) {
        const useful = waiting.filter(({ wastedCount }) => (wastedCount ?? 0) < WASTED_RUNS_MAX);
        const candidates = useful.length > 0 ? useful : waiting;
        const dues = candidates.map(dueOf);
        const behind = candidates[dues.indexOf(Math.min(...dues))] as Share;
        const share = waiting.find(isUrgent) ?? behind;
        const jobIndex = shares.indexOf(share);
        const seeds = take(share.batchSize ?? sizeOf(share), jobIndex);
        if (seeds !== null) {
          share.takenCount += countSeeds(seeds);
          share.openCount += countSeeds(seeds);
          return { done: false, value: { jobIndex, seeds } };
        }
        waiting = waiting.filter((other) => other !== share);
      }
      return { done: true, value: undefined };
    },
    abandonOpen() {
      for (const share of shares) share.openCount = 0;
    },
    add(jobIndex, { tally, busyMs }) {
      const share = shares[jobIndex] as Share;
      // A run that died took no time of its own.
      const ms = Math.max(1, busyMs);
      share.clock += ms / weightOf(share);
      share.openCount -= tally.seedCount;
      const wasted = (tally.untested ?? [])
        .filter(({ name }) => name === "skipped" || (name === "policy-unused" && share.needsPolicy === true))
        .reduce((sum, { seedCount }) => sum + seedCount, 0);
      share.wastedCount =
        share.wastedCount === null || wasted < tally.seedCount ? null : share.wastedCount + wasted;
      const before = countTransitions(share.behaviour);
      share.behaviour = mergeBehaviours(share.behaviour, tally.behaviour);
      if (share.spentMs >= FAMILIAR_AFTER_MS) {
        const newPerSecond = ((countTransitions(share.behaviour) - before) * 1000) / ms;
        share.newPerSecond = average(share.newPerSecond, newPerSecond);
        const rates = shares.flatMap((each) => each.newPerSecond ?? []);
        meanNewPerSecond = rates.reduce((sum, each) => sum + each, 0) / rates.length;
      }
      if (share.spentMs === 0) {
        firstRunMs = average(firstRunMs, ms);
        firstRuns.count++;
        firstRuns.totalMs += ms;
      }
      share.spentMs += ms;
      share.msPerSeed = average(share.msPerSeed, ms / tally.seedCount);
    },
  };
}

/** The first run of a job that may have to go first tells how long its runs take. */
function isUrgent({ goesFirst, takenCount, msPerSeed }: Share): boolean {
  if (goesFirst === undefined) return false;
  return msPerSeed === null ? takenCount === 0 : goesFirst(takenCount, msPerSeed);
}

/** How many seeds its next batch has. */
function sizeOf({ spentMs, msPerSeed }: Share): number {
  const batchMs = Math.min(BATCH_MS, spentMs * BATCH_SHARE);
  return Math.min(BATCH_SEEDS_MAX, Math.max(1, Math.round(batchMs / (msPerSeed ?? MS_PER_SEED_FIRST))));
}

function average(before: number | null, latest: number): number {
  return before === null ? latest : before + LATEST * (latest - before);
}

/**
 * Shares a time budget among the jobs of a campaign. One after the other, the later jobs would get nothing of it.
 *
 * A bound on all runs together is judged only when its job has had all seeds. So such a job goes first, if the time is enough for that.
 * Trials are the cheapest way to a finding, so they may have the first three quarters, in equal parts.
 *
 * @param leftMs the rest of the budget, summed over the workers
 */
export function shareBudget(jobs: readonly Job[], seeds: SeedRange, leftMs: () => number): Schedule {
  const canEnd = (takenCount: number, msPerSeed: number): boolean =>
    (countSeeds(seeds) - takenCount) * msPerSeed <= leftMs();
  const totalMs = leftMs();
  const searches = jobs.filter(({ trials }) => trials !== undefined);
  const claims = jobs.map((job): Claim => {
    const { scenario, policy, trials, weight = scenario.weight } = job;
    if (trials !== undefined) {
      const restMs = totalMs * (1 - (0.75 * (searches.indexOf(job) + 1)) / searches.length);
      return { weight: jobs.length, batchSize: seedsPerSearch(trials), goesFirst: () => leftMs() > restMs };
    }
    const needsAll = expectationsFor(scenario, policy).some(({ measure }) => measure.isOfRun !== true);
    return {
      weight,
      firstTurn: job.firstTurn,
      needsPolicy: isOfPolicyFile(job),
      goesFirst: needsAll ? canEnd : undefined,
    };
  });
  return createSchedule(claims, sameSeeds(seeds, jobs));
}
