import { countSeeds, type Job, type SeedRange } from "../../engine/registry/job.ts";
import { isDeath, performAll, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { Builds } from "./both-plans.ts";
import type { Compared } from "./compared.ts";
import type { Difference } from "./difference.ts";

export interface CompareTask {
  readonly kind: "compare";
  readonly job: Job;
  readonly seed: number;
  readonly builds: Builds;
}

export interface ComparisonOptions<J extends Job> {
  readonly threads: WorkerThreads<CompareTask, Difference | null>;
  readonly seeds: SeedRange;
  readonly buildsOf: (job: J) => Builds;
  /** Real time that both runs of a seed may take. */
  readonly limitMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (done: number, total: number) => void;
}

/** Runs every seed of every job with two builds, in several threads. Returns those that were done when it was interrupted. */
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
  // Who interrupts it has compared something of everything.
  for (let seed = first; seed <= last; seed++) for (const job of jobs) yield [job, seed];
}

async function compareSeed<J extends Job>(
  job: J,
  seed: number,
  { threads, buildsOf, limitMs, signal }: ComparisonOptions<J>,
): Promise<Difference | null> {
  const tooLong = AbortSignal.timeout(limitMs);
  try {
    return await threads.perform(
      { kind: "compare", job, seed, builds: buildsOf(job) },
      AbortSignal.any([signal, tooLong]),
    );
  } catch (error) {
    if (signal.aborted) throw error;
    if (isDeath(error))
      return { kind: "checks", summary: `the thread of the runs died: ${error.message}`, endsThread: true };
    if (!tooLong.aborted) throw error;
    return {
      kind: "checks",
      summary: `one of the runs did not end within ${limitMs / 1000} s`,
      endsThread: true,
    };
  }
}
