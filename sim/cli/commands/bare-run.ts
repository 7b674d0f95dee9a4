/** Decides what `cache-sim run` tests if the command line selects nothing, and says so before the first run. */
import { count, counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { countSeeds } from "../../engine/registry/job.ts";
import { ownScenarios } from "../own-scenarios.ts";
import type { RunFlags } from "../routes/run.ts";
import { filesIn, ownScenarioFiles } from "../scenario-files.ts";
import { UsageError } from "../usage-error.ts";
import type { FileJob } from "./campaign-jobs.ts";

/** The mean CPU time of a run of the built-in scenarios, on a 2 GHz core. */
const RUN_MS = 200;

const selects = ({ system, tag = [] }: RunFlags): boolean => system !== undefined || tag.length > 0;

/**
 * Returns the scenario files to run, if the current folder has some beside those of `scenarios/`. With `--policy` it returns
 * none, because the built-in scenarios test a policy more thoroughly.
 *
 * @param remarks receives a line for each file that is left out
 */
export function nearbyScenarios(flags: RunFlags, cwd: string, remarks: string[]): string[] {
  if (selects(flags) || (flags.policy ?? []).length > 0) return [];
  const nearby = ownScenarios(filesIn(".", cwd), cwd, remarks).filter(({ isUsual }) => !isUsual);
  const usual = ownScenarioFiles(cwd);
  if (nearby.length + usual.length === 0 && remarks.length > 0) throw new UsageError(remarks);
  return nearby.length === 0 ? [] : [...usual, ...nearby.map(({ file }) => file)];
}

/** Says which scenarios will run. For the built-in ones, it also says how long they take and how to run less. */
export function bareRunLines(jobs: readonly FileJob[], flags: RunFlags, workerCount: number): string[] {
  if (selects(flags)) return [];
  const files = [...new Set(jobs.map(({ file }) => file))];
  if (!jobs.every(({ scenario }) => scenario.isShipped === true)) {
    const which =
      files.length > 2 ? `the ${files.length} scenario files of this folder` : files.join(" and ");
    return [visible(`Running ${which}.`)];
  }
  if (flags.timeBudget !== undefined) return [];
  const runCount = Math.round((jobs.length * countSeeds(flags.seeds)) / (flags.shard?.count ?? 1));
  const minutes = Math.ceil((runCount * RUN_MS) / Math.max(1, workerCount) / 60_000);
  return [
    `Running the ${files.length} built-in scenarios: ${count(runCount)} runs, in about ${counted(minutes, "minute")} on ${counted(workerCount, "core")}.`,
    "To run less, name a scenario, or add --tag core --seeds 1..3, or --time-budget 1m.",
  ];
}
