import { isSubjectFile } from "../../../engine/contract/subject-file.ts";
import { subjectBaseName } from "../../../engine/contract/subject-text.ts";
import { type SeedRange, SEEDS_MAX } from "../../../engine/registry/job.ts";
import { startWorkers } from "../../../campaign/search/worker-pool.ts";
import { type CliContext, toAction } from "../../context.ts";
import type { ExitCode } from "../../exit-code.ts";
import { SEEDS_USUAL } from "../../parse/parse-seeds.ts";
import type { GivenRunFlags, RunFlags } from "../../routes/run.ts";
import { UsageError } from "../../usage-error.ts";
import { rejectRealOnlyFlags } from "../real/real-flags.ts";
import { startBudget } from "./search/time-budget.ts";
import { plugin } from "../../plugin/registered.ts";

function seedsIn({ seeds, seed }: GivenRunFlags): SeedRange | undefined {
  if (seeds !== undefined && seed !== undefined)
    throw new UsageError("--seed and --seeds cannot be combined: give one of them");
  return seed === undefined ? seeds : { first: seed, last: seed };
}

/** Whether the command is `run --policy FILE --time-budget TIME`, with no other flag that selects runs. */
function isPolicySearch({ policy = [], tag = [], timeBudget, system, shard }: GivenRunFlags): boolean {
  if (timeBudget === undefined || system !== undefined || shard !== undefined || tag.length > 0) return false;
  return policy.some((each) => isSubjectFile(subjectBaseName(each)));
}

/**
 * Starts the workers early so that all threads load their code in parallel. Loading takes half of the time to
 * the first result.
 */
async function run(context: CliContext, given: GivenRunFlags, ...words: string[]): Promise<ExitCode> {
  const budget = startBudget(given.timeBudget);
  const seeds = seedsIn(given);
  if (given.json && (given.real || given.output?.some(({ file }) => file === "-") === true)) {
    throw new UsageError(
      given.real
        ? "--json is for simulated runs: leave out --real"
        : "--json already uses standard output: give --output a file",
    );
  }
  const problem = plugin.runFlagsProblem?.(given);
  if (problem !== undefined) throw new UsageError(problem);
  if (given.real) {
    const { runRealScenarios } = await import("./run-real-scenarios.ts");
    return runRealScenarios(context, given, seeds, words);
  }
  rejectRealOnlyFlags(given);
  const flags: RunFlags =
    seeds === undefined && words.every((word) => word === "*") && isPolicySearch(given)
      ? { ...given, seeds: { first: 1, last: SEEDS_MAX }, fillsBudget: true }
      : { ...given, seeds: seeds ?? SEEDS_USUAL };
  const workers = startWorkers(flags.workers);
  try {
    const { runScenarios } = await import("./run-scenarios.ts");
    return await runScenarios({ context, flags, workers, budget }, words);
  } finally {
    await workers.close();
  }
}

export default toAction(run);
