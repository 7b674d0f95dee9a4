import { existsSync, statSync } from "node:fs";
import { includesInternalChecks } from "../../../../engine/contract/monitor-level.ts";
import { overridesOf, type ScenarioOverrides } from "../../../../engine/registry/job.ts";
import type { WorkerPool } from "../../../../campaign/search/worker-pool.ts";
import { isSubjectFile } from "../../../../engine/contract/subject-file.ts";
import { type Scenario, SCENARIO_SETS } from "../../../../engine/plan/scenario/scenario.ts";
import { mayBeIn } from "../../../../engine/files/scenario-file.ts";
import { adaptedScenario } from "../../../../engine/registry/adapted-scenario.ts";
import { findSubject, type Registry } from "../../../../engine/registry/registry.ts";
import { asksForCases } from "../../../../engine/world/faults/term.ts";
import { isServiceFile } from "../../../library/machine-file-loader.ts";
import { adaptationRemarks } from "../../../adaptation-remarks.ts";
import { type CliContext, printLines } from "../../../context.ts";
import type { ProgramSystem } from "../../../../services/machine-file/fit-plan.ts";
import { faultRemarks } from "../../../fault-remarks.ts";
import { requireNames } from "../../../known.ts";
import { createRecordings } from "../../../recordings.ts";
import { requireInvariantFiles } from "../../../require-invariant.ts";
import { scenarioFiles, trialScenarioCalled } from "../../../scenario-files.ts";
import { printNote } from "../../../notes.ts";
import { UsageError } from "../../../usage-error.ts";
import { namedVariants, pathFrom, registryFor, subjectPath, systemSubjects } from "../../../user-subjects.ts";
import { type GivenReleases, releaseRemarks, withGivenReleases } from "../../../user-releases.ts";
import { scheduleBuiltInJobs } from "./built-in-jobs.ts";
import { campaignJobs, type FileJob } from "./campaign-jobs.ts";
import type { PreparationFlags, Preparer } from "../../prepare-in-worker.ts";
import { isOfPolicyFile } from "../../../../engine/registry/policy-scenarios.ts";
import { selectPolicyJobs } from "./policy-jobs.ts";
import { skippingUnchanged } from "../../skip-unchanged.ts";
import type { TimeBudget } from "../search/time-budget.ts";
import type { ReportOutput } from "../../../parse/parse-campaign-flags.ts";
import { RACES, SCALE_OUT, TRIAL_SCENARIOS, type TrialScenario } from "../../../../campaign/trials/trials.ts";

export interface JobFlags extends ScenarioOverrides {
  /** The user's system file. Its variants are selected with `variant`, or equivalently with `policy`. */
  readonly system?: string;
  readonly variant?: readonly string[];
  readonly policy?: readonly string[];
  readonly invariant?: readonly string[];
  readonly tag?: readonly string[];
  readonly release?: GivenReleases;
}

/** The defaults and capabilities of the command that is preparing the campaign. */
export interface UsualJobs {
  /** The policies for scenarios that list none. */
  readonly policies?: readonly string[];
  /** When a `hunt` command is resumed, the names of the scenarios that it originally started with. */
  readonly scenarios?: readonly string[] | undefined;
  /** Whether the command can run trial scenarios, such as `races` and `partial-failures`. */
  readonly hasTrials?: boolean;
  /** Whether to use trial scenarios anyway for a system that supports no other kind. */
  readonly fallsBackToTrials?: boolean;
  /** The worker pool that will run the campaign. One of its workers also prepares a system of services. */
  readonly workers?: WorkerPool;
  readonly budget?: TimeBudget;
  /**
   * Whether the request pairs must be numbered the same in every invocation, for example in all shards. If
   * so, no request may be skipped to save time.
   */
  readonly needsAllPairs?: boolean;
  /** Whether to search races as soon as they are listed, while the survey waits. */
  readonly searchesStages?: boolean;
}

type CampaignFlags = JobFlags &
  PreparationFlags & {
    readonly output?: readonly ReportOutput[];
    readonly html?: boolean;
    readonly full?: boolean;
  };

export interface PreparedCampaign {
  readonly jobs: readonly FileJob[];
  readonly registry: Registry;
  readonly invariantFiles: readonly string[];
  /** Messages that list the scenarios that each policy skips. */
  readonly skipped: readonly string[];
  /**
   * Set if `jobs` has only the races listed so far. Continues the survey up to its next stage, or to the
   * whole campaign. Rejects if the signal aborts it.
   */
  readonly next?: (signal: AbortSignal) => Promise<PreparedCampaign>;
  /** With `next`: the scenarios and policies of the whole campaign, which select its regression plans. */
  readonly outline?: readonly FileJob[];
}

/** Loads everything that the command line names. Throws a UsageError that lists all the problems found. */
export async function prepareCampaign(
  context: CliContext,
  flags: CampaignFlags,
  words: readonly string[],
  usual: UsualJobs = {},
): Promise<PreparedCampaign> {
  const { stderr } = context.process;
  const cwd = context.process.cwd();
  const invariantFiles = requireInvariantFiles(flags.invariant ?? [], cwd);
  const { system, tag: tags = [], changed: tracksCode } = flags;
  const named = namedVariants(flags);
  const preparer = await preparerOf(context, flags, usual);
  const subjects = system === undefined ? named : await systemSubjects(system, named, cwd);
  const selection = new JobSelection(context, flags, words, usual);
  const { isBySystemAlone } = selection;
  const sets = isBySystemAlone && usual.scenarios === undefined ? await usualSets(subjects, preparer) : tags;
  const recordings = createRecordings();
  const overrides = overridesOf(flags);
  const found = selection.scenarioJobs(subjects, sets);
  const asWritten = found.map((job) => job.scenario);
  const scenarios = withGivenReleases(asWritten, flags.release, cwd);
  const loaded: FileJob[] = [];
  for (const [index, job] of found.entries()) {
    const scenario = await recordings.complete(scenarios[index] as Scenario, job.file, [job.policy]);
    loaded.push({ ...job, ...overrides, scenario: { ...scenario, ...overrides }, invariantFiles });
  }
  printLines(stderr, recordings.remarks());
  if (words.length > 0) printLines(stderr, releaseRemarks(scenarios));
  const trialSubjects = words.some((word) => selection.isTrials(word)) ? subjects : [];
  const registry = await registryFor(
    [...loaded.map(({ policy }) => policy), ...trialSubjects.map((each) => subjectPath(each, cwd))],
    {
      invariants: [...loaded.flatMap(({ scenario }) => scenario.invariants ?? []), ...invariantFiles],
      releases: loaded.map(({ scenario }) => scenario.releases),
    },
  );
  const { jobs, skipped, trialsOnly } = selection.runnableJobs(registry, loaded);
  const searches = selection.trialScenarios(subjects, sets, trialsOnly !== undefined);
  if (invariantFiles.length > 0 && jobs.length === 0 && searches.length > 0)
    throw new UsageError(
      `--invariant: ${searches[0]} restores stored state between requests, so it cannot check an invariant. Add a scenario such as crash-restart`,
    );

  for (const subject of subjects)
    if ("firstStart" in (findSubject(registry.systems, subject)?.system ?? {}))
      await preparer?.start(subject);
  // All searches use the same analysis of the service's requests, so print each of its notes only once.
  const printed = new Set<string>();
  async function trialJobsOf(subject: string, stagesDone?: number, signal?: AbortSignal): Promise<FileJob[]> {
    const tested = findSubject(registry.systems, subject)?.system;
    const hasReplicas = tested?.machines?.addedInstance === undefined;
    const own = searches.filter((name) => name !== SCALE_OUT || hasReplicas || words.includes(name));
    const options = { isBesideOthers: isBySystemAlone, tracksCode };
    const limits = { ...options, stagesDone, mayCut: usual.needsAllPairs !== true };
    const { failed, stage, unchanged } =
      (searches.length > 0 ? await preparer?.survey(subject, own, limits, signal) : undefined) ?? {};
    const trialJobs: FileJob[] = [];
    for (const name of own) {
      const { trialJobOf } = await import("../../../../services/trials/trial-job.ts");
      const path = subjectPath(subject, cwd);
      const surveyed = failed ?? stage;
      const job = await trialJobOf(registry, path, name, { surveyed, ...options });
      const shortfall = surveyed ? undefined : await tested?.trials?.searchShortfall(path, options);
      if (shortfall !== undefined) throw new UsageError(shortfall);
      if (typeof job === "string" && !isBySystemAlone)
        throw new UsageError(`${subject}: no search for ${TRIAL_SCENARIOS[name].subject}: ${job}`);
      const notes = typeof job === "string" ? [`not searched: ${job}`] : (job.trials?.notes ?? []);
      for (const note of notes.filter((each) => !printed.has(subject + each)))
        printNote(stderr, `${subject}: ${name}: ${note}`);
      if (typeof job === "string") continue;
      for (const note of notes) printed.add(subject + note);
      trialJobs.push({
        ...skippingUnchanged(context, job, unchanged?.get(name)),
        file: name,
        ...(selection.reportsCode && { reportsCode: true }),
      });
      if (stage !== undefined) break;
    }
    return trialJobs;
  }
  async function prepare(stagesDone?: number, signal?: AbortSignal): Promise<PreparedCampaign> {
    const trialJobs: FileJob[] = [];
    for (const [at, subject] of subjects.entries()) {
      trialJobs.push(...(await trialJobsOf(subject, at === 0 ? stagesDone : undefined, signal)));
      const [first] = trialJobs;
      if (first?.trials?.isPartial !== true) continue;
      const later = searches.map((name) => ({ ...first, scenario: { ...first.scenario, name } }));
      const next: PreparedCampaign["next"] = (interrupt) => prepare((stagesDone ?? 0) + 1, interrupt);
      return { registry, invariantFiles, skipped, jobs: [first], next, outline: [...jobs, ...later] };
    }
    if (trialJobs.length + jobs.length === 0) throw nothingToRun(registry, trialsOnly);
    return { registry, invariantFiles, skipped, jobs: [...trialJobs, ...scheduleBuiltInJobs(jobs)] };
  }
  return prepare(usual.searchesStages === true && searches[0] === RACES ? 0 : undefined);
}

const nothingToRun = (registry: Registry, trialsOnly: FileJob | undefined): UsageError =>
  new UsageError(
    trialsOnly !== undefined
      ? `${trialsOnly.policy}: nothing was searched, and ${whyTrialsOnly(registry, trialsOnly)}`
      : "there is no scenario to run: name one, or install cache-sim again if its folder scenarios/ is missing",
  );

const NO_LEADER =
  "no leader was recognized among the replicas, so leaders-terms, leaders-sequences and all simple cases were not run. Set `leader` in the machine file: to a log line or a fact, or to false if no replica leads";

/**
 * Decides which scenarios and trials a command line selects, and rejects the combinations that cannot run.
 */
class JobSelection {
  /**
   * Whether the command line names a system but no scenario or tag, so that the system's default scenarios
   * run.
   */
  readonly isBySystemAlone: boolean;
  /** Whether one of the requested outputs shows code coverage. */
  readonly reportsCode: boolean;
  private readonly process: CliContext["process"];
  private readonly flags: CampaignFlags;
  private readonly words: readonly string[];
  private readonly usual: UsualJobs;

  constructor({ process }: CliContext, flags: CampaignFlags, words: readonly string[], usual: UsualJobs) {
    this.process = process;
    this.flags = flags;
    this.words = words;
    this.usual = usual;
    this.isBySystemAlone = flags.system !== undefined && words.length === 0 && (flags.tag ?? []).length === 0;
    this.reportsCode = this.hasOutput("lcov") || this.hasOutput("html") || flags.html === true;
  }

  /** Whether a command-line argument names a trial scenario that this command can run. */
  isTrials(word: string): boolean {
    return this.usual.hasTrials === true && trialScenarioCalled(word, this.process.cwd()) !== undefined;
  }

  /** The jobs of the selected scenario files. @param sets the tags that select scenarios if none is named */
  scenarioJobs(subjects: readonly string[], sets: readonly string[]): FileJob[] {
    const { flags, words, usual } = this;
    const cwd = this.process.cwd();
    const others = words.filter((word) => !this.isTrials(word));
    const files = words.length > 0 && others.length === 0 ? [] : scenarioFiles(others, cwd);
    const candidates = words.length === 0 ? mayBeIn(sets, files) : files;
    return campaignJobs(candidates, subjects, cwd, flags.tag, usual.policies).filter(({ scenario }) =>
      this.isBySystemAlone
        ? isDefault(scenario, sets, usual)
        : words.length > 0 || isDefaultForCache(scenario, flags, usual),
    );
  }

  /**
   * Keeps the jobs that their system or policy can run, and prints what is skipped. Also returns, as
   * `trialsOnly`, the first job that was dropped because its system supports only trials.
   */
  runnableJobs(
    registry: Registry,
    loaded: readonly FileJob[],
  ): { jobs: FileJob[]; skipped: string[]; trialsOnly: FileJob | undefined } {
    const { stderr } = this.process;
    const shortfalls = registry.systems.flatMap(({ shortfall }) => shortfall ?? []);
    if (shortfalls.length > 0) throw new UsageError(shortfalls);
    const trialsOnly = loaded.find((job) => whyTrialsOnly(registry, job));
    if (trialsOnly !== undefined && !this.isBySystemAlone)
      throw new UsageError(`${trialsOnly.policy}: ${whyTrialsOnly(registry, trialsOnly)}`);
    const possible = loaded
      .filter((job) => whyTrialsOnly(registry, job) === undefined)
      .map((job) => this.withUserSystem(registry, job));
    const named = [...this.words, ...(this.usual.scenarios ?? [])];
    const { jobs, skipped, skippedCounts } = selectPolicyJobs(registry, possible, named);
    if (jobs.length === 0 && skipped.length > 0)
      throw new UsageError([...skipped, "every scenario was skipped: name one to run it anyway"]);
    const hasLeader = loaded.some(({ scenario }) => scenario.tags.includes(SCENARIO_SETS.leaders));
    const inferring = registry.systems.find((system: ProgramSystem) => system.infersLeader === true);
    if (this.isBySystemAlone && !hasLeader && inferring !== undefined)
      for (const lines of [skipped, skippedCounts]) lines.push(`${inferring.name}: ${NO_LEADER}`);
    printLines(stderr, this.flags.full === false ? skippedCounts : skipped);
    if (
      this.hasOutput("lcov") &&
      !jobs.some(isOfPolicyFile) &&
      !registry.systems.some(({ machines }) => machines !== undefined)
    )
      throw new UsageError([
        "--output lcov: only your own code has coverage: name a machine file with --system, or a policy file with --policy",
      ]);
    requireNames(jobs, registry);
    printLines(stderr, [...faultRemarks(registry, jobs), ...adaptationRemarks(registry, jobs)]);
    return { jobs, skipped, trialsOnly };
  }

  /** The trial scenarios to run. @param isTrialsOnly whether the system supports no other scenarios */
  trialScenarios(
    subjects: readonly string[],
    sets: readonly string[],
    isTrialsOnly: boolean,
  ): TrialScenario[] {
    const areDefault = this.isBySystemAlone && sets.includes(SCENARIO_SETS.dense);
    const searches = (Object.keys(TRIAL_SCENARIOS) as TrialScenario[])
      .filter((name) => this.isTrials(name) || (isTrialsOnly && this.usual.fallsBackToTrials === true))
      .filter((name) => this.words.includes(name) || areDefault);
    if (searches.length > 0 && subjects.length === 0)
      throw new UsageError(`${searches[0]}: name the machine file of a service with --system`);
    if (searches.length === 0 && this.flags.changed === true)
      throw new UsageError(
        "--changed applies only to the scenarios races and partial-failures: name one of them, or name no scenario and a service with --system",
      );
    return searches;
  }

  /** If the job tests a user's system, adds that system's file, and the scenario's weight for it. */
  private withUserSystem({ systems }: Registry, job: FileJob): FileJob {
    const tested = findSubject(systems, job.policy)?.system;
    if (tested === undefined || !isSubjectFile(tested.name)) return job;
    const { weight } = adaptedScenario(job.scenario, tested);
    const reportsCode = this.reportsCode && tested.machines !== undefined;
    // A run of programs is too slow for the whole list to go first, so only the likeliest cases do.
    const caseCount = tested.machines !== undefined && job.scenario.faults.some(asksForCases) ? 4 : undefined;
    const fields = { system: tested.name, weight, caseCount, hasOwnChecks: tested.machines?.hasOwnChecks };
    return { ...job, ...fields, ...(reportsCode && { reportsCode }) };
  }

  private hasOutput(wanted: ReportOutput["format"]): boolean {
    return this.flags.output?.some(({ format }) => format === wanted) === true;
  }
}

/** The reason why a job's system supports only trial scenarios, or undefined if it supports others too. */
function whyTrialsOnly({ systems }: Registry, { policy }: FileJob): string | undefined {
  return findSubject(systems, policy)?.system.trials?.onlyBecause;
}

/**
 * If `--system` names a file that defines services, returns a preparer that has loaded that file in a worker.
 * Otherwise returns null.
 */
async function preparerOf(
  context: CliContext,
  flags: JobFlags & PreparationFlags,
  { workers, budget }: UsualJobs,
): Promise<Preparer | null> {
  if (flags.system === undefined || workers === undefined) return null;
  const file = pathFrom(flags.system, context.process.cwd());
  if (!isServiceFile(file)) return null;
  const preparer = (await import("../../prepare-in-worker.ts")).createPreparer(
    context,
    workers,
    flags,
    budget,
  );
  await preparer.load(file);
  return preparer;
}

/**
 * The default scenario sets for a user's system. Real programs are slow, so they get scenarios with many
 * faults per run.
 */
export async function usualSets(subjects: readonly string[], preparer?: Preparer | null): Promise<string[]> {
  const { systems } = await registryFor(subjects);
  const system: ProgramSystem | undefined = findSubject(systems, subjects[0] ?? "")?.system;
  const { general, dense, replicas, leaders } = SCENARIO_SETS;
  if (system?.machines === undefined) return [general];
  if (system.machines.replicas?.[0] === undefined) return [dense];
  return [dense, replicas, ...((await (preparer ?? system).hasLeader?.(subjects[0] ?? "")) ? [leaders] : [])];
}

/** Whether this scenario is run for a user's system when the command line names no scenarios. */
function isDefault(
  { name, tags, isShipped }: Scenario,
  sets: readonly string[],
  { scenarios }: UsualJobs,
): boolean {
  if (isShipped !== true) return true;
  return scenarios?.includes(name) ?? sets.some((set) => tags.includes(set));
}

/**
 * Whether this scenario is run for the cache when the command line names no scenarios. A resumed `hunt`
 * command keeps its original scenarios.
 */
function isDefaultForCache(
  { name, isShipped, workload, tags }: Scenario,
  { monitors, tag = [] }: JobFlags,
  { scenarios }: UsualJobs,
): boolean {
  if (isShipped !== true) return true;
  if (scenarios !== undefined) return scenarios.includes(name);
  const onRequest = [SCENARIO_SETS.leaders, SCENARIO_SETS.scripts].find((set) => tags.includes(set));
  if (onRequest !== undefined) return tag.includes(onRequest);
  const { edge = 0, own = 0 } = workload.mix;
  const fuzzesComponents = edge + own > 0;
  return !fuzzesComponents || includesInternalChecks(monitors) || tag.includes(SCENARIO_SETS.fuzz);
}

/**
 * Throws a UsageError if the path exists and is not a folder, so that the mistake is reported before any run.
 */
export function requireFolder(flag: string, path: string): void {
  if (!existsSync(path) || statSync(path).isDirectory()) return;
  throw new UsageError(`${flag} ${path}: expected a folder, and this is a file`);
}
