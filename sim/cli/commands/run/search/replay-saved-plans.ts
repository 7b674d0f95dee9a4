/**
 * Before a campaign, replays the saved plans of earlier failures: first the regression plans, then the corpus
 * of failing plans that earlier campaigns collected.
 */
import { existsSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { keptPlanCommand } from "../../../../campaign/report/campaign/kept-plans.ts";
import { gapRemarks, renderRegressions } from "../../../../campaign/report/run/regressions-report.ts";
import { count, counted } from "../../../../campaign/report/text/units.ts";
import { visible } from "../../../../campaign/report/text/visible.ts";
import type { KeptPlan } from "../../../../campaign/search/document/document.ts";
import { lastingKey } from "../../../../engine/failure/fingerprint.ts";
import { runWatched, type WatchedRunOptions } from "../../../../campaign/search/watched-runs.ts";
import type { WorkerPool } from "../../../../campaign/search/worker-pool.ts";
import { corpusStore, regressionStore, STRICT_NAME } from "../../../../campaign/search/plan-store.ts";
import { isTrialScenario } from "../../../../campaign/trials/trials.ts";
import type { Violation } from "../../../../engine/contract/invariant.ts";
import type { Plan, SavedFailure } from "../../../../engine/contract/plan.ts";
import { subjectBaseName } from "../../../../engine/contract/subject-text.ts";
import { isSubjectFile, systemFileOf } from "../../../../engine/contract/subject-file.ts";
import { packageFile } from "../../../../engine/files/package-files.ts";
import { writeFileWholeSync } from "../../../../engine/files/write-file.ts";
import { readPlan } from "../../../../engine/plan/load/load-file.ts";
import type { Registry } from "../../../../engine/registry/registry.ts";
import {
  judgeRegression,
  readRegression,
  type RegressionPlan,
  type RegressionResult,
} from "../../../../engine/regressions/regressions.ts";
import type { KeptRun } from "../../../../engine/regressions/run-kept.ts";
import {
  errorFailure,
  isStuck,
  isUnexpected,
  MISMATCH,
  savedFailureOf,
  withOwnBound,
} from "../../../../engine/failure/failure.ts";
import { type CliContext, pageFor, printLines } from "../../../context.ts";
import { registry as known, knownNames } from "../../../known.ts";
import { regressionFolder, regressionFolders, scenarioCalled } from "../../../scenario-files.ts";
import { createStatusLine } from "../../../status-line.ts";
import { loadedOrThrow, UsageError } from "../../../usage-error.ts";
import { registryOfPlan } from "../../../user-subjects.ts";
import { requireWritableFolder, writeProblem } from "../../../write-problem.ts";
import type { RunFlags } from "../../../routes/run.ts";
import type { FileJob, CorpusFailure } from "../run-types.ts";
import { ownCommand } from "../../../../campaign/report/text/command-line.ts";

export interface LoadedPlan<Kept extends Plan = RegressionPlan> {
  readonly file: string;
  /** A registry that includes the plan's policy or system, which may come from a user's file. */
  readonly registry: Registry;
  readonly plan: Kept;
}

export type ReplayOptions = WatchedRunOptions & {
  readonly workers: WorkerPool;
  readonly signal: AbortSignal;
};

/** With at least this many plans, the progress line appears immediately. */
const MANY_PLANS = 10;

/**
 * Replays the plans while showing progress. Returns each plan that ran, with its result or the error that
 * ended it.
 */
async function replayAll<Each extends LoadedPlan<Plan>>(
  { process }: CliContext,
  loaded: readonly Each[],
  noun: string,
  options: ReplayOptions,
): Promise<[Each, KeptRun | Error][]> {
  const status = createStatusLine(process.stderr, loaded.length < MANY_PLANS ? "when slow" : "at once");
  const onProgress = (doneCount: number): void =>
    status.show(`replaying ${counted(loaded.length, noun)}: ${count(doneCount)} done`);
  const tasks = loaded.map(({ plan }) => ({ kind: "kept", plan }) as const);
  const runs = await runWatched(tasks, options.workers, { ...options, onProgress }).finally(status.clear);
  return runs.flatMap((ran, index) => (ran === undefined ? [] : [[loaded[index] as Each, ran]]));
}

/**
 * Loads the regression plans that a campaign replays. Unless `--regressions` says otherwise, these are the
 * plans for the systems under test, limited to the selected scenarios if the command line selects any.
 *
 * @param words the scenarios named on the command line
 */
export async function regressionsFor(
  jobs: readonly FileJob[],
  { regressions: wanted, tag = [] }: Pick<RunFlags, "regressions" | "tag">,
  words: readonly string[],
  cwd: string,
): Promise<LoadedPlan[]> {
  if (wanted === "none") return [];
  if (wanted === "all") return loadRegressions(regressionFiles(regressionFolders(cwd)));
  const files = new Set(jobs.map(({ policy }) => fileOf(policy)));
  const isSelective = tag.length > 0 || (words.length > 0 && !words.includes("*"));
  const scenarios = new Set(jobs.map(({ scenario }) => scenario.name));
  // The built-in regression plans all test the cache, so skip them if only user files are being tested.
  const hasShipped = isSelective || jobs.some(({ scenario }) => scenario.isShipped === true);
  const folders = files.has(null) && hasShipped ? regressionFolders(cwd) : [regressionFolder()];
  const shipped = fileURLToPath(packageFile("scenarios/regressions/"));
  // Filter built-in plans before validating them. Validation takes ten times as long as parsing, and they are
  // known to be valid.
  const paths = regressionFiles(folders).filter(
    (path) => !isSelective || !resolve(path).startsWith(shipped) || mayBeOf(scenarios, path),
  );
  /**
   * Whether a regression's scenario was renamed or deleted. No selection could name it, so every selection
   * includes it.
   */
  function isOrphan({ scenario, regression: { origin: { file } = {} } }: RegressionPlan): boolean {
    if (file === undefined) return !isTrialScenario(scenario) && scenarioCalled(scenario, cwd) === undefined;
    return !existsSync(file) || jobs.some((job) => resolve(job.file) === resolve(file));
  }
  return loadRegressions(paths, (plan, path) => {
    const { policy, scenario } = plan;
    if (isSelective && !scenarios.has(scenario) && !isOrphan(plan)) return false;
    const file = fileOf(policy);
    // A regression plan for a file that has moved would never be selected again, so report it as an error.
    if (file !== null && !existsSync(file)) {
      const advice = 'correct "system" and "policy" in it, or add --regressions none';
      throw new UsageError(`${path} is a regression of ${policy}, and there is no such file: ${advice}`);
    }
    return files.has(file);
  });
}

/** The path of the user's file that defines a policy or system, or null for a built-in policy. */
function fileOf(subject: string): string | null {
  const name = subjectBaseName(subject);
  return isSubjectFile(name) ? resolve(systemFileOf(name)) : null;
}

/**
 * Whether the plan file may belong to one of the scenarios. True if it cannot be parsed, so that loading
 * reports the error.
 */
function mayBeOf(scenarios: ReadonlySet<string>, path: string): boolean {
  try {
    const { scenario } = JSON.parse(readFileSync(path, "utf8")) as Partial<Plan>;
    return typeof scenario !== "string" || scenarios.has(scenario);
  } catch {
    return true;
  }
}

export function regressionFiles(folders: readonly string[]): string[] {
  return folders.flatMap((folder) => regressionStore(folder).files());
}

/**
 * Loads the regression plans that `isWanted` accepts. Throws a UsageError if a file is not a regression plan.
 */
export function loadRegressions(
  files: readonly string[],
  isWanted: (plan: RegressionPlan, file: string) => boolean = () => true,
): Promise<LoadedPlan[]> {
  const read = files.map((file) => ({ file, plan: loadedOrThrow(readRegression(file, known)) }));
  return Promise.all(
    read
      .filter(({ file, plan }) => isWanted(plan, file))
      .map(async ({ file, plan }) => ({ file, plan, registry: await registryOfPlan(plan, file) })),
  );
}

/**
 * Replays regressions, and prints their number and those with an unexpected result.
 *
 * @returns the regressions with an unexpected result, and remarks on the others
 */
export async function runRegressions(
  context: CliContext,
  regressions: readonly LoadedPlan[],
  options: ReplayOptions,
): Promise<{ readonly wrong: readonly KeptPlan[]; readonly remarks: readonly string[] }> {
  if (regressions.length === 0) return { wrong: [], remarks: [] };
  const { process } = context;
  const shipped = fileURLToPath(packageFile("scenarios/"));
  const rows = (await replayAll(context, regressions, "regression", options)).map(([{ file, plan }, ran]) => {
    const judged = ran instanceof Error ? unfinished(ran) : judgeRegression(plan, ran);
    const isBuiltIn = resolve(file).startsWith(shipped);
    // Hide the coverage gaps of built-in plans, because a user cannot fix them.
    const result = isBuiltIn ? { ...judged, gaps: [] } : judged;
    return { file, name: basename(file, ".json"), command: ownCommand("replay", file), isBuiltIn, result };
  });
  const wrong = rows.filter(({ result }) => !result.isAsExpected);
  printLines(
    process.stdout,
    renderRegressions(rows, regressions.length, pageFor(process.stdout, process.env)),
  );
  return {
    wrong: wrong.map(({ file, result }) => ({ from: "regressions", file, summary: result.summary })),
    remarks: gapRemarks(rows),
  };
}

function unfinished({ name, message }: Error): RegressionResult {
  const summary = `the run could not end: ${name}: ${message}`;
  return { isAsExpected: false, summary, violation: null, notApplied: [], appliedCount: 0 };
}

/**
 * Replays the corpus of saved failing plans, deletes the plans that now pass, and returns those that still
 * fail.
 */
export async function runCorpus(
  context: CliContext,
  folder: string,
  options: ReplayOptions,
  { strict: isStrict, reports }: Pick<RunFlags, "strict" | "reports">,
): Promise<readonly CorpusFailure[]> {
  const { stdout, stderr, env } = context.process;
  requireWritableFolder(folder);
  const store = corpusStore(folder, isStrict);
  const entries: (LoadedPlan<Plan> | CorpusFailure)[] = [];
  for (const file of store.files()) entries.push(await loadCorpusPlan(file));
  if (entries.length === 0) return [];
  const ready = entries.filter((entry) => "plan" in entry);
  const failing = entries.filter((entry) => "summary" in entry);
  const untested: string[] = [];
  let fixedCount = 0;
  for (const [loaded, ran] of await replayAll(context, ready, "corpus plan", options)) {
    const { file } = loaded;
    const failure = failureIn(loaded, ran, isStrict);
    if (failure !== null) failing.push(failure);
    // Keep a plan that was added under `--strict` if it would still fail under `--strict`.
    const isStrictOnly = STRICT_NAME.test(file) && "failures" in ran && ran.failures.length > 0;
    if (failure !== null || isStrictOnly) continue;
    if ("gaps" in ran && ran.gaps.isUntested) {
      untested.push(`${basename(file)}: not tested, so it is kept: ${ran.gaps.phrases.join("; ")}`);
      continue;
    }
    try {
      store.remove(file);
      fixedCount++;
    } catch (error) {
      printLines(stderr, [writeProblem(file, error)]);
    }
  }
  failing.sort((one, other) => (one.file < other.file ? -1 : 1));
  const copied = failing.map((failure) => ({ ...failure, copy: copyInto(reports, failure.file) }));
  const { style } = pageFor(stdout, env);
  const fixed = fixedCount === 0 ? "" : `; removed ${counted(fixedCount, "plan")} (fixed)`;
  const summary = visible(
    `${counted(entries.length, "plan")} of ${folder}/: ${failing.length} still fail${fixed}`,
  );
  printLines(stdout, [
    ...copied.flatMap((failure) => [
      style.bad(visible(`${basename(failure.file)}: ${failure.summary}`)),
      `  ${style.command(keptPlanCommand(failure))}`,
    ]),
    ...untested.map((line) => style.notable(visible(line))),
    failing.length === 0 ? style.good(summary) : style.bad(summary),
    "",
  ]);
  return copied;
}

/** Replays saved plans, and returns those that still fail, each with the summary of its failure. */
export async function failuresOfPlans<Each extends LoadedPlan<Plan>>(
  context: CliContext,
  plans: readonly Each[],
  options: ReplayOptions,
  isStrict: boolean,
): Promise<(readonly [Each, string])[]> {
  return (await replayAll(context, plans, "saved run", options)).flatMap(([loaded, ran]) => {
    const failure = failureIn(loaded, ran, isStrict);
    return failure === null ? [] : [[loaded, failure.summary] as const];
  });
}

/** Copies a corpus plan, even an invalid one, to the reports. Returns the copy's path, if it was written. */
function copyInto(reports: string, file: string): string | undefined {
  const copy = join(reports, "failing-corpus", basename(file));
  try {
    writeFileWholeSync(copy, readFileSync(file, "utf8"));
    return copy;
  } catch {
    // Commands then name the original. Saving the findings reports a folder that cannot be written.
    return undefined;
  }
}

/** Loads a saved failing plan. A plan that cannot be loaded counts as a failure. */
async function loadCorpusPlan(file: string): Promise<LoadedPlan<Plan> | CorpusFailure> {
  const loaded = readPlan(file, knownNames);
  if (!loaded.ok) return { file, summary: "cannot be read; replay it to see why", identities: [] };
  const plan = withOwnBound(loaded.value, savedFailureOf(loaded.value) ?? { invariant: "" });
  return registryOfPlan(plan, file).then(
    (registry) => ({ file, plan, registry }),
    (error: unknown) => couldNotEnd(file, error),
  );
}

/** Describes how a saved plan's run failed. Returns null if it did not fail. */
function failureIn(
  { file, plan }: LoadedPlan<Plan>,
  ran: KeptRun | Error,
  isStrict: boolean,
): CorpusFailure | null {
  if (ran instanceof Error) return errorIn(file, plan, ran);
  const failures = ran.failures.filter((each) => isStrict || isUnexpected(each));
  const identities = failures.map(({ kind, fingerprint, violation }) =>
    identityOf(plan, { kind, ...fingerprint }, violation),
  );
  return failures[0] === undefined ? null : { file, summary: failures[0].violation.summary, identities };
}

function errorIn(file: string, plan: Plan, error: Error): CorpusFailure {
  const saved = savedFailureOf(plan);
  const { kind, fingerprint } = errorFailure(plan.policy, error);
  const failure = saved !== undefined && isStuck(saved.invariant) ? saved : { kind, ...fingerprint };
  return { ...couldNotEnd(file, error), identities: [identityOf(plan, failure)] };
}

/** The identity of the finding that a campaign would report for this failure. */
function identityOf(
  { policy, scenario }: Plan,
  {
    kind = "violation",
    invariant: name,
    shape,
  }: Pick<SavedFailure, "kind" | "invariant"> & { readonly shape: readonly string[] },
  violation?: Violation,
): string {
  if (name === MISMATCH) return lastingKey({ kind: MISMATCH, policy, name, shape: null, scenario });
  if (kind === "bound") return lastingKey({ kind, policy, name, shape: null, scenario });
  return lastingKey({
    kind: kind === "violation" ? kind : "error",
    policy,
    name,
    shape,
    scenario,
    violation,
  });
}

function couldNotEnd(file: string, error: unknown): CorpusFailure {
  const message = error instanceof Error ? error.message : String(error);
  return { file, summary: `the run could not end: ${message}`, identities: [] };
}
