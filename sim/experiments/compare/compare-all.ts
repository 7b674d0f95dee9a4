import { countSeeds, type Job, type SeedRange } from "../../engine/registry/job.ts";
import { isDeath, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import type { Builds } from "./both-plans.ts";
import type { CompareTask } from "./compare-worker.ts";
import type { Compared } from "./compared.ts";
import type { Difference } from "./difference.ts";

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
  const left = seedsOf(jobs, seeds);
  async function work(): Promise<void> {
    for (const [job, seed] of left) {
      const difference = await compareSeed(job, seed, options);
      if (signal.aborted) return;
      compared.push({ job, seed, difference });
      onProgress(compared.length, total);
    }
  }
  await Promise.all(Array.from({ length: threads.slotCount }, work));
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
    return await threads.perform({ job, seed, builds: buildsOf(job) }, AbortSignal.any([signal, tooLong]));
  } catch (error) {
    if (signal.aborted) return null;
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
