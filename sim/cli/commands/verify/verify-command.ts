import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { useReportFolder } from "../../../engine/files/report-folders.ts";
import {
  renderVerified,
  type VerifiedFinding,
  verifyResult,
  verifySummary,
} from "../../../campaign/report/run/verify-report.ts";
import { span } from "../../../campaign/report/text/units.ts";
import { ownStoryOf } from "../../../campaign/search/diagnosis.ts";
import { requireEndIn, withTrialThread } from "../../../campaign/search/require-end.ts";
import { failedStore, findingStore } from "../../../campaign/search/plan-store.ts";
import { startWorkers, type WorkerPool } from "../../../campaign/search/worker-pool.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { readPlan, readScenario } from "../../../engine/plan/load/load-file.ts";
import { planText } from "../../../engine/plan/plan-text.ts";
import { without } from "../../../engine/kernel/collections.ts";
import { originOf, overridesOf } from "../../../engine/registry/job.ts";
import { asRegression } from "../../../engine/regressions/regressions.ts";
import type { Verification } from "../../../engine/regressions/verification.ts";
import { WorkerStartError } from "../../../engine/threads/worker-start-error.ts";
import { RunawayError } from "../../../engine/kernel/kernel.ts";
import { errorFailure, isStuck, withFailure } from "../../../engine/failure/failure.ts";
import { isSameFailure } from "../../../engine/failure/fingerprint.ts";
import { type CliContext, printLines, screenFor, toAction } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { knownNames } from "../../known.ts";
import { loadJob, loadReplayable } from "../../load-replayable.ts";
import type { VerifyFlags } from "../../routes/verify.ts";
import { filesIn, newRegressionFile, scenarioCalled, scenarioFile } from "../../scenario-files.ts";
import { unknownName, UsageError } from "../../usage-error.ts";
import { tryWrite } from "../../write-problem.ts";
import type { Verified, VerifyTask } from "./verify-task.ts";
import { showWhile } from "../../status-line.ts";
import { beginProgress } from "../../interrupt.ts";
import { ownCommand } from "../../../campaign/report/text/command-line.ts";

interface Saved {
  readonly id: string;
  readonly file: string;
  readonly plan: Plan;
  readonly original: VerifyTask["original"];
}

const EXIT_CODES = { repaired: EXIT.ok, "still-fails": EXIT.violation, "not-tested": EXIT.unknown };

/** Retests findings, and reports for each whether it has been fixed. */
async function verifyFindings(
  context: CliContext,
  flags: VerifyFlags,
  ...words: string[]
): Promise<ExitCode> {
  const { process } = context;
  const { stdout, stderr } = process;
  const all = findingStore(flags.reports).files();
  const files = filesOf(words, all, flags);
  const regressionFile = flags.save === undefined ? null : newRegressionFile(flags.save, flags.force);
  const wanted: Saved[] = [];
  for (const file of files) {
    const plan = planToVerify((await loadReplayable(file, {}, process)).plan);
    wanted.push({ id: idOf(file), file, plan, original: await originalJob(plan, file, flags, process) });
  }
  if (regressionFile !== null && wanted[0]?.plan.regression === undefined)
    throw new UsageError(
      `${files[0]} does not record how it failed: shrink it while it fails, and verify the shrunk plan`,
    );
  const known = plansIn(all);
  const failed = plansIn(failedStore(flags.reports).files());

  const page = screenFor(process, flags);
  const pool = startWorkers<VerifyTask, Verified>(1);
  const work = beginProgress(context, "when slow");
  const findings: VerifiedFinding[] = [];
  const problems: string[] = [];
  try {
    for (const saved of wanted) {
      const { id, plan, original } = saved;
      const title = `verifying the fix of finding ${id} (${findings.length + 1} of ${wanted.length})`;
      const progress = (): string => {
        const { doneCount, seed: count } = pool.control.progress(0) ?? {};
        return count === undefined ? title : `${title}: ${doneCount} of ${count} related tests`;
      };
      pool.control.clear(0);
      work.show(title);
      const others = known.filter(([other, { policy }]) => other !== id && policy === plan.policy);
      const earlier = failed.filter((each) => hasShown(each, saved)).map(([, each]) => each);
      const project = flags.scenario === undefined ? process.cwd() : undefined;
      const task = { kind: "verify", plan, others, earlier, original, project, runsMax: flags.runs } as const;
      const verified = withEvidence(
        plan,
        await showWhile(work, progress, perform(pool, task, flags.timeBudget, work.signal)),
      );
      const finding = await written(saved, verified, { reports: flags.reports, regressionFile, problems });
      findings.push(finding);
      work.clear();
      if (!flags.json) printLines(stdout, renderVerified(finding, page, findings.slice(0, -1)));
    }
  } finally {
    work.release();
    await pool.close();
  }
  const result = verifyResult(findings);
  printLines(stdout, [flags.json ? JSON.stringify(result, null, 2) : verifySummary(result, page)]);
  printLines(stderr, problems);
  const isUnsaved = problems.length > 0 && result.verdict === "repaired";
  return work.exitCode ?? (isUnsaved ? EXIT.usage : EXIT_CODES[result.verdict]);
}

function plansIn(files: readonly string[]): (readonly [id: string, plan: Plan])[] {
  return files.flatMap((file) => {
    const loaded = readPlan(file, knownNames);
    return loaded.ok ? [[idOf(file), loaded.value] as const] : [];
  });
}

/**
 * Whether a plan that failed in a campaign showed this finding. A shrunk plan has no id, so its scenario and
 * failure decide.
 */
function hasShown([name, other]: readonly [string, Plan], { id, plan }: Saved): boolean {
  if (other.policy !== plan.policy) return false;
  const isAlike = other.scenario === plan.scenario && other.failure?.invariant === plan.regression?.invariant;
  return isAlike || name.startsWith(`${id}.`);
}

/** Turns a saved failure into a regression, whose invariant counts even if it is no guarantee. */
function planToVerify(plan: Plan): Plan {
  const failure = plan.regression ? without(plan.regression, "expected", "variations") : plan.failure;
  if (failure === undefined) return without(plan, "expect");
  const { expected = "passes", variations } = plan.regression ?? {};
  return asRegression({ ...plan, failure }, expected, variations);
}

/** A plan that passes proves no repair unless it is known to have failed. */
function withEvidence({ regression, invariants, otherChoices }: Plan, verified: Verified): Verified {
  const { verdict, tried, notes } = verified.verification;
  // Earlier versions recorded no failure in a shrunk plan, but left only the violated invariant in it, and
  // fixed its choices.
  const hasFailed = regression !== undefined || (invariants.length === 1 && otherChoices === "mildest");
  if (hasFailed || verdict !== "repaired") return verified;
  const reason =
    "every run passes, but the plan does not record a failure: verify a plan that run or shrink has saved";
  return { verification: { verdict: "not-tested", reason, tried, notes }, story: null };
}

/**
 * Finds the scenario that generated a plan. If the plan names no file, or that file has moved, this looks for
 * the scenario's name in the plan's folder and the current folder.
 */
async function originalJob(
  { scenario, policy, trials, regression }: Plan,
  planFile: string,
  flags: VerifyFlags,
  process: CliContext["process"],
): Promise<VerifyTask["original"]> {
  if (trials !== undefined || flags.scenario === "none") return null;
  const cwd = process.cwd();
  const { origin = {} } = regression ?? {};
  const load = async (file: string) => (await loadJob(file, { policy, ...overridesOf(origin) }, process)).job;
  if (flags.scenario !== undefined) return load(scenarioFile(flags.scenario, cwd));
  const nearby = [dirname(planFile), "."].flatMap((folder) =>
    ["yaml", "yml"].map((end) => join(folder, `${scenario}.${end}`)),
  );
  const file =
    [origin.file ?? [], nearby].flat().find((each) => existsSync(each)) ??
    [dirname(planFile), ".", "scenarios"]
      .flatMap((folder) => filesIn(folder, cwd))
      .find((each) => {
        const loaded = readScenario(each, knownNames);
        return loaded.ok && loaded.value.name === scenario;
      }) ??
    scenarioCalled(scenario, cwd);
  // The command `orders` builds its plans without a scenario file.
  if (file === undefined && scenario === "orders") return null;
  if (file === undefined)
    return `no scenario is called "${scenario}"; name its file with --scenario, or pass --scenario none if it has no file`;
  const job = await load(file).catch((error: unknown) => {
    if (error instanceof UsageError) return error.message;
    throw error;
  });
  if (typeof job === "string" || origin.digest === undefined || origin.digest === originOf(job).digest)
    return job;
  return `${file} has changed since it found the failure, so its seeds may no longer show it; restore it, or accept it with --scenario ${file}`;
}

const idOf = (file: string): string => basename(file).replace(/(?:\.plan)?\.json$/i, "");

/** Resolves command-line arguments to plan files. @param all the plan files of all saved findings */
function filesOf(
  words: readonly string[],
  all: readonly string[],
  { reports, save, force }: VerifyFlags,
): string[] {
  const { folder } = findingStore(reports);
  const named = words.map((word) => {
    // An id also names the findings of other scenarios that have the same id, except for `--save`, which
    // takes one.
    const same = all.filter(
      (each) => idOf(each) === word || (save === undefined && idOf(each).startsWith(`${word}.`)),
    );
    if (same.length > 0) return same;
    if (existsSync(resolve(word)) || /[./\\]/.test(word)) return word;
    if (all.length === 0) return null;
    throw unknownName(folder, "findings", word, all.map(idOf));
  });
  const files = words.length === 0 ? [...all] : [...new Set(named.flatMap((file) => file ?? []))];
  if (files.length === 0 || named.includes(null))
    throw new UsageError(
      `there is no finding in ${folder}: cache-sim run saves its findings there; or name a plan file`,
    );
  if (save !== undefined && files.length > 1)
    throw new UsageError(`--save keeps one finding: name one of ${files.map(idOf).join(", ")}`);
  if (save === undefined && force) throw new UsageError("--force replaces a regression: add --save NAME");
  return files;
}

/**
 * Verifies one finding in a worker. A timeout, an interruption or an error gives the verdict "not-tested".
 */
async function perform(
  pool: WorkerPool<VerifyTask, Verified>,
  task: VerifyTask,
  limitMs: number,
  interrupt: AbortSignal,
): Promise<Verified> {
  const limit = AbortSignal.timeout(Math.ceil(limitMs));
  try {
    interrupt.throwIfAborted();
    const stuck = await stillStuck(task.plan, AbortSignal.any([interrupt, limit]));
    if (stuck !== null) return stuck;
    return await pool.perform(task, AbortSignal.any([interrupt, limit]));
  } catch (error) {
    if (error instanceof WorkerStartError) throw error;
    const reason = interrupt.aborted
      ? "interrupted"
      : limit.aborted
        ? `it had not ended after ${span(limitMs)}: --time-budget allows more, unless something loops without waiting`
        : `a run could not end: ${error instanceof Error ? error.message : String(error)}`;
    return { verification: { verdict: "not-tested", reason, tried: [], notes: [] }, story: null };
  }
}

/**
 * Retests a failure in which a run's thread had to be stopped, or died. Only another thread can see that
 * happen again.
 */
async function stillStuck(plan: Plan, signal: AbortSignal): Promise<Verified | null> {
  const { invariant = "", origin } = plan.regression ?? {};
  if (!isStuck(invariant)) return null;
  try {
    await withTrialThread((thread) => requireEndIn(thread, plan, { limitMs: origin?.runLimitMs, signal }));
    return null;
  } catch (error) {
    if (!(error instanceof RunawayError)) throw error;
    const failure = errorFailure(plan.policy, { name: invariant, message: error.message });
    const verification = {
      verdict: "still-fails",
      plan,
      failure,
      tried: ["the saved plan"],
      notes: [],
    } as const;
    return { verification, story: ownStoryOf(failure.violation) };
  }
}

interface VerifyOutputs {
  readonly reports: string;
  readonly regressionFile: string | null;
  /** Collects an error message for each file that cannot be written. */
  readonly problems: string[];
}

/**
 * Writes the newly failing plan and the regression plan, if any, and returns the verdict with their paths.
 */
async function written(
  { id, file, plan: saved }: Saved,
  { verification, story }: Verified,
  { reports, regressionFile, problems }: VerifyOutputs,
): Promise<VerifiedFinding> {
  const { verdict, tried, notes } = verification;
  const finding = {
    id,
    plan: file,
    ...(saved.regression && { original: saved.regression.story }),
    verdict,
    ...(verification.verdict === "repaired" && verification.isForOneInstance && { isForOneInstance: true }),
    tried: [...tried],
    notes: [...notes],
    reason: null,
    failure: null,
    regression: null,
  };
  if (verification.verdict === "not-tested") return { ...finding, reason: verification.reason };
  const regression = regressionOf(saved, verification);
  async function write(path: string): Promise<string | null> {
    const lines =
      regression === null
        ? [
            `${path} was not written: no single plan passes now that failed before. The bound in the scenario guards the fix`,
          ]
        : await tryWrite(path, planText(regression));
    problems.push(...lines);
    return lines.length === 0 ? path : null;
  }
  const kept = { ...finding, regression: regressionFile === null ? null : await write(regressionFile) };
  if (verification.verdict === "repaired" || story === null) return kept;
  const { plan, failure, foundIn } = verification;
  const { invariant, summary } = failure.violation;
  const { source, steps, explanation, isCertain, rule } = story;
  const isSaved = planText(plan) === planText(saved);
  const shownBy =
    (isSaved ? null : await write(join(useReportFolder(reports), "verify", `${id}.plan.json`))) ?? file;
  const { regression: was } = saved;
  // Compare the shapes of the two counterexamples only for plans with `trials` (systematic tests of
  // requests), where the shape identifies the cause. In other plans it changes with the timing of a fault.
  const isSame =
    was === undefined ||
    (saved.trials === undefined ? was.invariant === invariant : isSameFailure(failure, was));
  const replay = ownCommand("replay", shownBy);
  const state = isSaved ? "Its saved run now fails as shown above" : "Its saved run did not show it again";
  const original = `The original finding (${was?.invariant}) was: ${was?.story} ${state}. It counts as repaired only when no related run fails.`;
  return {
    ...kept,
    notes: isSame ? kept.notes : [original, ...kept.notes],
    failure: {
      invariant,
      summary,
      isSame,
      ...(foundIn !== undefined && { foundIn }),
      source,
      ...(rule !== undefined && { rule }),
      steps,
      explanation,
      isCertain,
      notes: story.notes,
      plan: shownBy,
      replay,
    },
  };
}

/** The plan that a verification ended with, as a regression that is expected to pass. */
function regressionOf(
  { regression: was }: Plan,
  verification: Exclude<Verification, { verdict: "not-tested" }>,
): Plan | null {
  if (verification.verdict === "repaired") {
    const { plan } = verification;
    const otherBugs = plan?.regression?.otherBugs;
    return (
      plan && { ...plan, regression: was && { ...was, ...(otherBugs && { otherBugs }), expected: "passes" } }
    );
  }
  const { foundIn, origin = was?.origin } = verification;
  const plan = withFailure(verification.plan, verification.failure, origin);
  if (foundIn !== undefined || was?.invariant !== plan.failure.invariant)
    return asRegression(plan, "passes", was?.variations);
  const failure = {
    ...without(was, "operations", "expected", "variations"),
    ...plan.failure,
    // Another failure of other requests must not be saved under the story of the original one.
    ...((plan.trials === undefined || isSameFailure(verification.failure, was)) && { story: was.story }),
  };
  return asRegression({ ...plan, failure }, was.expected, was.variations);
}

export default toAction(verifyFindings);
