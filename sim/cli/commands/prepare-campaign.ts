import { existsSync, statSync } from "node:fs";
import { includesInternalChecks } from "../../engine/contract/monitor-level.ts";
import { overridesOf, type ScenarioOverrides } from "../../engine/registry/job.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import type { WorkerPool } from "../../campaign/search/worker-pool.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { type Scenario, SCENARIO_SETS } from "../../engine/plan/scenario/scenario.ts";
import { mayBeIn } from "../../engine/files/scenario-file.ts";
import { adaptedScenario } from "../../engine/registry/adapted-scenario.ts";
import { findSubject, type Registry } from "../../engine/registry/registry.ts";
import { isServiceFile } from "../library/machine-file-loader.ts";
import { adaptationRemarks } from "../adaptation-remarks.ts";
import { type CliContext, printLines } from "../context.ts";
import { faultRemarks } from "../fault-remarks.ts";
import { requireNames } from "../known.ts";
import { createRecordings } from "../recordings.ts";
import { requireInvariantFiles } from "../require-invariant.ts";
import { scenarioFiles, trialScenarioCalled } from "../scenario-files.ts";
import { UsageError } from "../usage-error.ts";
import { namedVariants, pathFrom, registryFor, subjectPath, systemSubjects } from "../user-subjects.ts";
import { type GivenReleases, releaseRemarks, withGivenReleases } from "../user-releases.ts";
import { scheduleBuiltInJobs } from "./built-in-jobs.ts";
import { campaignJobs, type FileJob } from "./campaign-jobs.ts";
import type { PreparationFlags, Preparer } from "./prepare-in-worker.ts";
import { selectPolicyJobs } from "./policy-jobs.ts";
import { skippingUnchanged } from "./skip-unchanged.ts";
import type { TimeBudget } from "./time-budget.ts";
import type { ReportOutput } from "../parse/parse-campaign-flags.ts";
import { SCALE_OUT, TRIAL_SCENARIOS, type TrialScenario } from "../../campaign/trials/trials.ts";

/** The command-line flags that select which jobs run. */
export interface JobFlags extends ScenarioOverrides {
  /** The user's system file. Its variants are selected with `variant`, or equivalently with `policy`. */
  readonly system?: string;
  readonly variant?: readonly string[];
  readonly policy?: readonly string[];
  /** The user's invariant files. */
  readonly invariant?: readonly string[];
  readonly tag?: readonly string[];
  readonly release?: GivenReleases;
}

/** The defaults and capabilities of the command that is preparing the campaign. */
export interface UsualJobs {
  /** The policies for scenarios that list none. */
  readonly policies?: readonly string[];
  /** When a hunt is resumed, the names of the scenarios that it started with. */
  readonly scenarios?: readonly string[] | undefined;
  /** Whether the command can run trial scenarios, such as `races` and `partial-failures`. */
  readonly hasTrials?: boolean;
  /** Whether to use trial scenarios anyway for a system that supports no other kind. */
  readonly fallsBackToTrials?: boolean;
  /** The worker pool that will run the campaign. One of its workers also prepares a system of services. */
  readonly workers?: WorkerPool;
  readonly budget?: TimeBudget;
  /** Whether request pairs must be numbered as in other commands, which forbids cutting the survey short. */
  readonly needsAllPairs?: boolean;
}

export interface PreparedCampaign {
  readonly jobs: readonly FileJob[];
  readonly registry: Registry;
  readonly invariantFiles: readonly string[];
  /** Messages that list the scenarios that each policy skips. */
  readonly skipped: readonly string[];
}

/** Loads everything that the command line names. Throws a UsageError that lists all the problems found. */
export async function prepareCampaign(
  context: CliContext,
  flags: JobFlags & PreparationFlags & { readonly output?: readonly ReportOutput[]; readonly html?: boolean },
  words: readonly string[],
  usual: UsualJobs = {},
): Promise<PreparedCampaign> {
  const { process } = context;
  const { stderr } = process;
  const cwd = process.cwd();
  const invariantFiles = requireInvariantFiles(flags.invariant ?? [], cwd);
  const { system } = flags;
  const named = namedVariants(flags);
  const preparer = await preparerOf(context, flags, usual);
  const subjects = system === undefined ? named : await systemSubjects(system, named, cwd);
  const recordings = createRecordings();
  const formats = new Set(flags.output?.map(({ format }) => format));
  const reportsCode = formats.has("lcov") || formats.has("html") || flags.html === true;
  const drawn: FileJob[] = [];
  const overrides = overridesOf(flags);
  const { release, tag: tags = [] } = flags;
  const isUsual = system !== undefined && words.length === 0 && tags.length === 0;
  const sets = isUsual && usual.scenarios === undefined ? await usualSets(subjects) : tags;
  const isTrials = (word: string): word is TrialScenario =>
    usual.hasTrials === true && trialScenarioCalled(word, cwd) !== undefined;
  const others = words.filter((word) => !isTrials(word));
  const files = words.length > 0 && others.length === 0 ? [] : scenarioFiles(others, cwd);
  const all = campaignJobs(
    words.length === 0 ? mayBeIn(sets, files) : files,
    subjects,
    cwd,
    tags,
    usual.policies,
  );
  const found = all.filter(({ scenario }) =>
    isUsual
      ? isDefault(scenario, sets, usual)
      : words.length > 0 || isDefaultForCache(scenario, flags, usual),
  );
  const scenarios = withGivenReleases(
    found.map((job) => job.scenario),
    release,
    cwd,
  );
  for (const [index, job] of found.entries()) {
    const scenario = await recordings.complete(scenarios[index] as Scenario, job.file, [job.policy]);
    drawn.push({ ...job, ...overrides, scenario: { ...scenario, ...overrides }, invariantFiles });
  }
  printLines(stderr, recordings.remarks());
  if (words.length > 0) printLines(stderr, releaseRemarks(scenarios));
  const registry = await registryFor(
    [
      ...drawn.map(({ policy }) => policy),
      ...(words.some(isTrials) ? subjects.map((each) => subjectPath(each, cwd)) : []),
    ],
    {
      invariants: [...drawn.flatMap(({ scenario }) => scenario.invariants ?? []), ...invariantFiles],
      releases: drawn.map(({ scenario }) => scenario.releases),
    },
  );
  const shortfalls = registry.systems.flatMap(({ shortfall }) => shortfall ?? []);
  if (shortfalls.length > 0) throw new UsageError(shortfalls);
  const onlyTrialsOf = ({ policy }: FileJob) =>
    findSubject(registry.systems, policy)?.system.trials?.onlyBecause;
  const refused = drawn.find(onlyTrialsOf);
  if (refused !== undefined && !isUsual) throw new UsageError(`${refused.policy}: ${onlyTrialsOf(refused)}`);
  const possible = drawn
    .filter((job) => onlyTrialsOf(job) === undefined)
    .map((job): FileJob => {
      const tested = findSubject(registry.systems, job.policy)?.system;
      if (tested === undefined || !isSubjectFile(tested.name)) return job;
      const { weight } = adaptedScenario(job.scenario, tested);
      return {
        ...job,
        system: tested.name,
        weight,
        ...(reportsCode && tested.machines !== undefined && { reportsCode }),
      };
    });
  const { jobs, skipped } = selectPolicyJobs(registry, possible, [...words, ...(usual.scenarios ?? [])]);
  if (jobs.length === 0 && skipped.length > 0)
    throw new UsageError([...skipped, "every scenario was skipped: name one to run it anyway"]);
  printLines(stderr, skipped);
  if (formats.has("lcov") && !registry.systems.some(({ machines }) => machines !== undefined))
    throw new UsageError([
      "--output lcov: only Node.js programs have code coverage: name their machine file with --system",
    ]);
  requireNames(jobs, registry);
  printLines(stderr, [...faultRemarks(registry, jobs), ...adaptationRemarks(registry, jobs)]);
  const searches = Object.keys(TRIAL_SCENARIOS)
    .filter(
      (name): name is TrialScenario =>
        isTrials(name) || (refused !== undefined && usual.fallsBackToTrials === true),
    )
    .filter((name) => words.includes(name) || (isUsual && sets.includes(SCENARIO_SETS.dense)));
  if (searches.length > 0 && subjects.length === 0)
    throw new UsageError(`${searches[0]}: name the machine file of a service with --system`);
  if (searches.length === 0 && flags.changed === true)
    throw new UsageError(
      "--changed applies only to the scenarios races and partial-failures: name one of them, or name no scenario and a service with --system",
    );
  if (invariantFiles.length > 0 && jobs.length === 0 && searches.length > 0)
    throw new UsageError(
      `--invariant: ${searches[0]} restores stored state between requests, so it cannot check an invariant. Add a scenario such as crash-restart`,
    );
  const trialJobs: FileJob[] = [];
  for (const subject of subjects) {
    const { system: tested } = findSubject(registry.systems, subject) ?? {};
    if (tested !== undefined && "firstStart" in tested) await preparer?.start(subject);
    const hasReplicas = tested?.machines?.addedInstance === undefined;
    const own = searches.filter((name) => name !== SCALE_OUT || hasReplicas || words.includes(name));
    const limits = { isBesideOthers: isUsual, mayCut: usual.needsAllPairs !== true };
    const { failed, unchanged } =
      (searches.length > 0 ? await preparer?.survey(subject, own, limits) : undefined) ?? {};
    // The searches share one survey of the requests, so print each of its notes only once.
    const printed = new Set<string>();
    for (const name of own) {
      const { trialJobOf } = await import("../../services/trials/trial-job.ts");
      const job = await trialJobOf(registry, subjectPath(subject, cwd), name, {
        failed,
        isBesideOthers: isUsual,
        tracksCode: flags.changed,
      });
      const shortfall = failed
        ? undefined
        : await tested?.trials?.searchShortfall(subjectPath(subject, cwd), { tracksCode: flags.changed });
      if (shortfall !== undefined) throw new UsageError(shortfall);
      if (typeof job === "string" && !isUsual)
        throw new UsageError(`${subject}: no search for ${TRIAL_SCENARIOS[name].subject}: ${job}`);
      const notes = typeof job === "string" ? [`not searched: ${job}`] : (job.trials?.notes ?? []);
      for (const note of notes.filter((each) => !printed.has(each)))
        printLines(stderr, [visible(`${subject}: ${name}: ${note}`)]);
      if (typeof job === "string") continue;
      for (const note of notes) printed.add(note);
      trialJobs.push({
        ...skippingUnchanged(context, job, unchanged?.get(name)),
        file: name,
        ...(reportsCode && { reportsCode }),
      });
    }
  }
  if (trialJobs.length + jobs.length === 0)
    throw new UsageError(
      refused !== undefined
        ? `${refused.policy}: nothing was searched, and ${onlyTrialsOf(refused)}`
        : "there is no scenario to run: name one, or install cache-sim again if its folder scenarios/ is missing",
    );
  return { jobs: [...trialJobs, ...scheduleBuiltInJobs(jobs)], registry, invariantFiles, skipped };
}

/** Returns a preparer that has loaded the machine file, or null if the system is not defined by a machine file. */
async function preparerOf(
  context: CliContext,
  flags: JobFlags & PreparationFlags,
  { workers, budget }: UsualJobs,
): Promise<Preparer | null> {
  if (flags.system === undefined || workers === undefined) return null;
  const file = pathFrom(flags.system, context.process.cwd());
  if (!isServiceFile(file)) return null;
  const preparer = (await import("./prepare-in-worker.ts")).createPreparer(context, workers, flags, budget);
  await preparer.load(file);
  return preparer;
}

/**
 * The default scenario sets for a user's system. Real programs are expensive to run, so they get the scenarios with many faults
 * per run.
 */
export async function usualSets(subjects: readonly string[]): Promise<string[]> {
  const { systems } = await registryFor(subjects);
  const machines = findSubject(systems, subjects[0] ?? "")?.system.machines;
  if (machines === undefined) return [SCENARIO_SETS.general];
  return [SCENARIO_SETS.dense, ...(machines.replicas?.[0] === undefined ? [] : [SCENARIO_SETS.replicas])];
}

/** Whether a user's system runs this scenario when the command line names none. */
function isDefault(
  { name, tags, isShipped }: Scenario,
  sets: readonly string[],
  { scenarios }: UsualJobs,
): boolean {
  if (isShipped !== true) return true;
  return scenarios?.includes(name) ?? sets.some((set) => tags.includes(set));
}

/** Whether the cache runs this scenario when the command line names none. A resumed hunt keeps its original scenarios. */
function isDefaultForCache(
  { name, isShipped, workload }: Scenario,
  { monitors, tag = [] }: JobFlags,
  { scenarios }: UsualJobs,
): boolean {
  if (isShipped !== true) return true;
  if (scenarios !== undefined) return scenarios.includes(name);
  const { edge = 0, own = 0 } = workload.mix;
  const fuzzesComponents = edge + own > 0;
  return !fuzzesComponents || includesInternalChecks(monitors) || tag.includes(SCENARIO_SETS.fuzz);
}

/** Throws a UsageError if the path exists and is not a folder, so that the mistake is reported before any run. */
export function requireFolder(flag: string, path: string): void {
  if (!existsSync(path) || statSync(path).isDirectory()) return;
  throw new UsageError([visible(`${flag} ${path}: expected a folder, and this is a file`)]);
}
