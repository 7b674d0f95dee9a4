import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import { commandLine } from "../../campaign/report/text/command-line.ts";
import { type RegressionRow, renderRegressions } from "../../campaign/report/run/regressions-report.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { isSubjectFile, systemFileOf } from "../../engine/contract/subject-file.ts";
import { policyName } from "../../engine/contract/policy-text.ts";
import {
  judgeRegression,
  readRegression,
  type RegressionPlan,
  type RegressionResult,
  regressionFiles,
} from "../../engine/regressions/regressions.ts";
import type { Job } from "../../engine/registry/job.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import type { KeptPlan } from "../../campaign/search/document/document.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { registry as known } from "../known.ts";
import { regressionFolder, regressionFolders } from "../scenario-files.ts";
import { loadedOrThrow, UsageError } from "../usage-error.ts";
import { registryFor, whatOf } from "../user-subjects.ts";
import type { RunKept } from "./kept-progress.ts";
import type { RunFlags } from "./run-command.ts";

/** A regression, ready to run. */
export interface LoadedRegression {
  readonly file: string;
  /** Includes the regression's policy, which may be a file. */
  readonly registry: Registry;
  readonly plan: RegressionPlan;
}

/**
 * Loads the regressions that a campaign replays. Unless the flag says otherwise, these are the ones of the systems under
 * test and, if the command line selects scenarios, only of these.
 *
 * @param words the scenarios that the command line names
 */
export async function regressionsFor(
  jobs: readonly Job[],
  { regressions: wanted, tag = [] }: Pick<RunFlags, "regressions" | "tag">,
  words: readonly string[],
  cwd: string,
): Promise<LoadedRegression[]> {
  if (wanted === "none") return [];
  if (wanted === "all") return loadRegressions(regressionFolders(cwd));
  const files = new Set(jobs.map(({ policy }) => fileOf(policy)));
  const isSelective = tag.length > 0 || (words.length > 0 && !words.includes("*"));
  const scenarios = new Set(jobs.map(({ scenario }) => scenario.name));
  // Those that come with the package are all of the cache.
  const folders = files.has(null) ? regressionFolders(cwd) : [regressionFolder()];
  return loadRegressions(folders, ({ policy, scenario }, path) => {
    if (isSelective && !scenarios.has(scenario)) return false;
    const file = fileOf(policy);
    // No campaign would ever select the regression of a file that has moved, so it is an error.
    if (file !== null && !existsSync(file)) {
      const advice = 'correct "system" and "policy" in it, or add --regressions none';
      throw new UsageError([
        visible(`${path} is a regression of ${policy}, and there is no such file: ${advice}`),
      ]);
    }
    return files.has(file);
  });
}

/** The user's file that a policy comes from. Null for a policy of the cache. */
function fileOf(policy: string): string | null {
  const name = policyName(policy);
  return isSubjectFile(name) ? resolve(systemFileOf(name)) : null;
}

/** Loads the wanted regressions of these folders. Throws a UsageError for a file that is no regression. */
export function loadRegressions(
  folders: readonly string[],
  isWanted: (plan: RegressionPlan, file: string) => boolean = () => true,
): Promise<LoadedRegression[]> {
  const read = folders
    .flatMap(regressionFiles)
    .map((file) => ({ file, plan: loadedOrThrow(readRegression(file, known)) }));
  return Promise.all(
    read
      .filter(({ file, plan }) => isWanted(plan, file))
      .map(async ({ file, plan }) => {
        const named = { file, what: whatOf(plan), invariants: plan.invariants, releases: [plan.releases] };
        return { file, plan, registry: await registryFor([plan.policy], named) };
      }),
  );
}

/**
 * Replays regressions and prints those with an unexpected result.
 *
 * @param isShort prints nothing if all results are as expected
 * @returns the regressions with an unexpected result
 */
export async function runRegressions(
  { process }: CliContext,
  regressions: readonly LoadedRegression[],
  runKept: RunKept,
  isShort: boolean,
): Promise<readonly KeptPlan[]> {
  if (regressions.length === 0) return [];
  const runs = await runKept(
    regressions.map(({ plan }) => plan),
    "regression",
  );
  const rows = regressions.flatMap(({ file, plan }, index): (RegressionRow & { readonly file: string })[] => {
    const ran = runs[index];
    if (ran === undefined) return [];
    const result = ran instanceof Error ? unfinished(ran) : judgeRegression(plan, ran);
    const command = commandLine(["npx", "cache-sim", "replay", file]);
    return [{ file, name: basename(file, ".json"), command, result }];
  });
  const wrong = rows.filter(({ result }) => !result.isAsExpected);
  if (!isShort || wrong.length > 0) {
    const page = pageFor(process.stdout, process.env);
    printLines(process.stdout, renderRegressions(rows, regressions.length, page));
  }
  return wrong.map(({ file, result }) => ({ from: "regressions", file, summary: result.summary }));
}

function unfinished({ name, message }: Error): RegressionResult {
  const summary = `the run could not end: ${name}: ${message}`;
  return { isAsExpected: false, summary, violation: null, notApplied: [], appliedCount: 0 };
}
