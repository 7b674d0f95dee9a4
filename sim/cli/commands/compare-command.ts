import { fileURLToPath } from "node:url";
import { isFile, subjectIn } from "../../experiments/compare/build.ts";
import { defaultRunLimitMs } from "../../campaign/search/campaign.ts";
import { type Builds, bothPlans } from "../../experiments/compare/both-plans.ts";
import { compareAll, type CompareTask, tallyDifferences } from "../../experiments/compare/compare-all.ts";
import { type BuildDifference, DIFFERENCE_KINDS } from "../../experiments/compare/difference.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { type Release, releaseText } from "../../engine/contract/release.ts";
import { packageFile } from "../../engine/files/package-files.ts";
import { countSeeds, type SeedRange } from "../../engine/registry/job.ts";
import { renderCompared } from "../../experiments/report/compared-table.ts";
import { overrideFlags, subjectFlags, ownCommand } from "../../campaign/report/text/command-line.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";
import { type CliContext, pageFor, printLines, toAction, printText } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { policies } from "../known.ts";
import type { CompareFlags } from "../routes/compare.ts";
import { SEEDS_USUAL } from "../parse/parse-seeds.ts";
import { UsageError } from "../usage-error.ts";
import { relativePath, registryFor } from "../user-subjects.ts";
import { requireBuildAt } from "../user-releases.ts";
import { optionsFor, planOf, type Registry } from "../../engine/registry/registry.ts";
import { type NamedTrace, renderTraceDifference } from "../../campaign/report/run/trace-difference.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { replayWithinMemory } from "../watch-replay.ts";
import { prepareCampaign } from "./run/prepare/prepare-campaign.ts";
import { scenarioOperationCount } from "../../engine/plan/arrivals.ts";
import { beginProgress } from "../interrupt.ts";
import { thisWriter } from "../../campaign/report/run/trace-lines.ts";
import type { FileJob } from "./run/run-types.ts";

/** The default seeds when every scenario is compared under every policy. */
const SEEDS_OF_ALL: SeedRange = { first: 1, last: 1 };

/** Runs the same plans with two builds, and prints where they differ. */
async function compareBuilds(
  context: CliContext,
  flags: CompareFlags,
  earlier: string,
  ...words: string[]
): Promise<ExitCode> {
  const { process } = context;
  const { stdout, stderr } = process;
  const path = relativePath(earlier, process.cwd());
  const before = requireBuildAt(path);
  const isAll = words.length === 0 && flags.system === undefined && flags.policy === undefined;
  const seeds = flags.seeds ?? (isAll ? SEEDS_OF_ALL : SEEDS_USUAL);
  const selected = isAll ? { ...flags, policy: policies.map(({ name }) => name) } : flags;
  const { jobs: all, registry } = await prepareCampaign(context, selected, words);
  const builds = new Map(all.map((job) => [job, [before, presentBuild(job, path)] as const]));
  const buildsOf = (job: FileJob) => builds.get(job) as Builds;
  const missing = await missingSubjects(all, before);
  const problems = [...new Set([...missing.values()].flat())];
  if (problems.length > 0 && !isAll) throw new UsageError(problems);
  const jobs = all.filter(({ policy }) => !missing.has(policy));
  printLines(stderr, problems);
  const page = pageFor(stdout, process.env);
  printText(stdout, `before: ${path}${isFile(path) ? "" : `, ${releaseText(before)}`}`);

  const threads = startWorkers<CompareTask, BuildDifference | null>(flags.workers);
  const work = beginProgress(context);
  try {
    const compared = await compareAll(jobs, {
      threads,
      seeds,
      buildsOf,
      limitMs:
        flags.runLimit ??
        defaultRunLimitMs(Math.max(...jobs.map(({ scenario }) => scenarioOperationCount(scenario)))),
      signal: work.signal,
      onProgress: (done, total) => work.show(`${done} of ${total} runs compared`),
    });
    work.clear();
    const rows = tallyDifferences(jobs, compared);
    const commandOf = (job: FileJob, seed: number): string =>
      ownCommand(
        "compare",
        path,
        job.file,
        ...subjectFlags(job),
        "--seeds",
        String(seed),
        ...overrideFlags(job),
      );
    const isPartial = compared.length < jobs.length * countSeeds(seeds);
    printLines(stdout, renderCompared(rows, { commandOf, isPartial }, page));
    if (work.exitCode !== null) return work.exitCode;
    const [only, ...others] = compared;
    if (others.length === 0 && only?.difference && !("endsThread" in only.difference)) {
      const { job, seed } = only;
      printLines(stdout, ["", ...(await comparedEvents(registry, job, seed, buildsOf(job), page))]);
    }
    const failing = DIFFERENCE_KINDS.slice(0, DIFFERENCE_KINDS.indexOf(flags.failOn) + 1);
    const isFailure = rows.some(({ counts }) => failing.some((kind) => counts[kind] > 0));
    return isFailure ? EXIT.violation : EXIT.ok;
  } finally {
    work.release();
    await threads.close();
  }
}

/** Maps each policy or system that the earlier build lacks or cannot run to its error messages. */
async function missingSubjects(
  jobs: readonly FileJob[],
  before: Release,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const missing = new Map<string, readonly string[]>();
  for (const subject of new Set(jobs.map((job) => job.policy))) {
    try {
      if (isFile(before.path)) await registryFor([subjectIn(before.path, subject)]);
      else await registryFor([subject], { releases: [{ before }] });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      missing.set(subject, error.lines);
    }
  }
  return missing;
}

/**
 * The current version of the code that a job tests, in the same form as the earlier build (a file or a
 * package folder).
 */
function presentBuild({ system, policy }: FileJob, before: string): Release {
  const isOwn = isSubjectFile(policy);
  if (isOwn && isFile(before)) return requireBuildAt(policy);
  if (system !== undefined) {
    throw new UsageError(`${before}: expected a file that can take the place of ${system}`);
  }
  if (!isFile(before)) return requireBuildAt(fileURLToPath(packageFile("")));
  throw new UsageError(
    `${before}: expected the folder of a built cache-sim; to compare with a file, name its current version with --system or --policy`,
  );
}

/** Records a seed with both builds, and shows the first event that differs and what followed from it. */
async function comparedEvents(
  registry: Registry,
  job: FileJob,
  seed: number,
  builds: Builds,
  page: Page,
): Promise<string[]> {
  const plan = planOf(registry, job, seed);
  const both = await bothPlans(registry, plan, builds);
  const traces: NamedTrace[] = [];
  for (const [index, own] of both.plans.entries()) {
    const replayed = await replayWithinMemory(own, optionsFor(both.registry, own)).catch(() => null);
    if (replayed === null)
      return ["no events to compare: one of the runs cannot end, or is too large to record"];
    const { events, traceHash } = replayed;
    const trace = { plan, events, traceHash, ...thisWriter() };
    traces.push({ name: index === 0 ? "before" : "now", trace });
  }
  const [before, now] = traces as [NamedTrace, NamedTrace];
  return renderTraceDifference(before, now, page);
}

export default toAction(compareBuilds);
