import { countSeeds, type Job, type SeedRange } from "../../engine/registry/job.ts";
import { isDeath, performAll, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { Builds } from "./both-plans.ts";
import { type BuildDifference, DIFFERENCE_KINDS, type DifferenceKind } from "./difference.ts";
import { startRunLimit } from "../../engine/threads/run-limit.ts";

export interface CompareTask {
  readonly kind: "compare";
  readonly job: Job;
  readonly seed: number;
  readonly builds: Builds;
}

export interface ComparisonOptions<J extends Job> {
  readonly threads: WorkerThreads<CompareTask, BuildDifference | null>;
  readonly seeds: SeedRange;
  readonly buildsOf: (job: J) => Builds;
  /** The CPU time that the two runs of a seed may take together. */
  readonly limitMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (done: number, total: number) => void;
}

/**
 * Runs every seed of every job with both builds, in several threads. If it is interrupted, it returns the
 * comparisons made so far.
 */
export async function compareAll<J extends Job>(
  jobs: readonly J[],
  options: ComparisonOptions<J>,
): Promise<Compared<J>[]> {
  const { threads, seeds, signal, onProgress } = options;
  const compared: Compared<J>[] = [];
  const total = jobs.length * countSeeds(seeds);
  await performAll(seedsOf(jobs, seeds), threads, signal, async ([job, seed]) => {
    compared.push({ job, seed, difference: await compareSeed(job, seed, options) });
    onProgress(compared.length, total);
  });
  return compared;
}

function* seedsOf<J extends Job>(
  jobs: readonly J[],
  { first, last }: SeedRange,
): Generator<readonly [J, number], void, void> {
  // Iterate seed by seed, so that an interrupted comparison has covered every job a little.
  for (let seed = first; seed <= last; seed++) for (const job of jobs) yield [job, seed];
}

async function compareSeed<J extends Job>(
  job: J,
  seed: number,
  { threads, buildsOf, limitMs, signal }: ComparisonOptions<J>,
): Promise<BuildDifference | null> {
  const limit = startRunLimit(limitMs, threads.slotCount);
  try {
    return await threads.perform(
      { kind: "compare", job, seed, builds: buildsOf(job) },
      AbortSignal.any([signal, limit.signal]),
    );
  } catch (error) {
    if (signal.aborted) throw error;
    if (isDeath(error))
      return { kind: "checks", summary: `the thread of the runs died: ${error.message}`, endsThread: true };
    const overrun = limit.overrun();
    if (overrun === null) throw error;
    return {
      kind: "checks",
      summary: `one of the runs did not end within ${overrun.limit}, the limit of cache-sim (--run-limit)`,
      endsThread: true,
    };
  } finally {
    limit.clear();
  }
}

export interface Compared<J extends Job> {
  readonly job: J;
  readonly seed: number;
  readonly difference: BuildDifference | null;
}

export interface ComparedRow<J extends Job> {
  readonly job: J;
  readonly seedCount: number;
  readonly counts: Readonly<Record<DifferenceKind, number>>;
  /** The first seed that shows the most visible kind of difference, or null if no seed differs. */
  readonly first: { readonly seed: number; readonly difference: BuildDifference } | null;
}

export function tallyDifferences<J extends Job>(
  jobs: readonly J[],
  compared: readonly Compared<J>[],
): ComparedRow<J>[] {
  return jobs.flatMap((job) => {
    const own = compared.filter((each) => each.job === job).toSorted((a, b) => a.seed - b.seed);
    if (own.length === 0) return [];
    const counts = { checks: 0, answers: 0, times: 0, inside: 0 };
    for (const { difference } of own) if (difference !== null) counts[difference.kind]++;
    const kind = DIFFERENCE_KINDS.find((each) => counts[each] > 0);
    const found = own.find(({ difference }) => difference !== null && difference.kind === kind);
    const first =
      found === undefined || found.difference === null
        ? null
        : { seed: found.seed, difference: found.difference };
    return [{ job, seedCount: own.length, counts, first }];
  });
}
