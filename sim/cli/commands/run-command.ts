import type { SeedRange, Shard } from "../../engine/registry/job.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";
import { type CliContext, toAction } from "../context.ts";
import type { ExitCode } from "../exit-code.ts";
import type { ReportOutput } from "../parse/parse-campaign-flags.ts";
import { SEEDS_USUAL } from "../parse/parse-seeds.ts";
import { UsageError } from "../usage-error.ts";
import type { JobFlags } from "./prepare-campaign.ts";
import { requireReal } from "./real-flags.ts";

export interface RunFlags extends JobFlags {
  readonly seeds: SeedRange;
  readonly workers?: number;
  readonly strict: boolean;
  readonly reports: string;
  /** Shrink unexpected failures. */
  readonly shrink: boolean;
  /** Write the plans of expected violations as well; so does `html`. */
  readonly plans: boolean;
  readonly html: boolean;
  /** Print every row, and more details. */
  readonly full: boolean;
  readonly output?: readonly ReportOutput[];
  readonly shard?: Shard;
  /** Milliseconds. */
  readonly timeBudget?: number;
  readonly maxFailures?: number;
  readonly failFast: boolean;
  /** Milliseconds. */
  readonly runLimit?: number;
  readonly baseline?: string;
  /** A folder that keeps failing plans between campaigns. */
  readonly corpus?: string;
  /** Which regressions to replay. Default: those of the system and the scenarios under test. */
  readonly regressions?: "all" | "none";
}

/** The flags as the user gives them. */
export interface GivenRunFlags extends Omit<RunFlags, "seeds"> {
  readonly seeds?: SeedRange;
  readonly seed?: number;
  /** Run processes in place of simulated machines. */
  readonly real: boolean;
  readonly times?: number;
  /** A file with other programs to run. */
  readonly programs?: string;
  /** Run the same in the simulator, and print both side by side. */
  readonly compare: boolean;
}

function seedsIn({ seeds, seed }: GivenRunFlags): SeedRange | undefined {
  if (seeds !== undefined && seed !== undefined)
    throw new UsageError(["--seed is one of --seeds: give one of them"]);
  return seed === undefined ? seeds : { first: seed, last: seed };
}

/** Loading code takes half of the time until the first row, so the workers load theirs at the same time as this thread. */
async function run(context: CliContext, given: GivenRunFlags, ...words: string[]): Promise<ExitCode> {
  const seeds = seedsIn(given);
  if (given.real) {
    const { runRealScenarios } = await import("./real-scenarios.ts");
    return runRealScenarios(context, given, seeds, words);
  }
  requireReal(given);
  const flags: RunFlags = { ...given, seeds: seeds ?? SEEDS_USUAL };
  const executor = startWorkers(flags.workers);
  try {
    const { runScenarios } = await import("./run-scenarios.ts");
    return await runScenarios(context, flags, executor, words);
  } finally {
    await executor.close();
  }
}

export default toAction(run);
