/** Replays the regressions, and then searches the scenarios and the fuzzers, on one worker thread. */
import { basename, relative } from "node:path";
import { FUZZER_NAMES } from "../../test/fuzz/fuzzer-names.ts";
import { summaryText } from "../../sim/campaign/report/campaign/group-text.ts";
import { replayLine, ownCommand } from "../../sim/campaign/report/text/command-line.ts";
import { runCampaign } from "../../sim/campaign/search/campaign.ts";
import { type Finding, rowFindings } from "../../sim/campaign/search/findings.ts";
import { runWatched } from "../../sim/campaign/search/watched-runs.ts";
import type { WorkerPool } from "../../sim/campaign/search/worker-pool.ts";
import { scheduleBuiltInJobs } from "../../sim/cli/commands/run/prepare/built-in-jobs.ts";
import { campaignJobs } from "../../sim/cli/commands/run/prepare/campaign-jobs.ts";
import { findingPlans } from "../../sim/cli/commands/run/save/save-findings.ts";
import {
  type LoadedPlan,
  loadRegressions,
  regressionFiles,
} from "../../sim/cli/commands/run/search/replay-saved-plans.ts";
import type { FileJob } from "../../sim/cli/commands/run/run-types.ts";
import { registry, soundPolicies } from "../../sim/cli/known.ts";
import { scenarioFiles } from "../../sim/cli/scenario-files.ts";
import type { Violation } from "../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { subjectProblem } from "../../sim/engine/contract/subject-text.ts";
import { expectedViolations } from "../../sim/engine/registry/expected-violations.ts";
import { SEEDS_MAX } from "../../sim/engine/registry/job.ts";
import { planOf } from "../../sim/engine/registry/registry.ts";
import { judgeRegression } from "../../sim/engine/regressions/regressions.ts";
import type { KeptRun } from "../../sim/engine/regressions/run-kept.ts";
import { variationCountOf } from "../../sim/engine/regressions/variations.ts";
import {
  errorFailure,
  type Failure,
  isUnexpected,
  withUnshrunkFailure,
} from "../../sim/engine/failure/failure.ts";
import { fuzzerFailureIn } from "../../test/fuzz/failure.ts";
import { FUZZER_SCENARIOS, REGRESSION_FOLDERS } from "../../test/fuzz/folders.ts";
import { type Found, kindOf } from "./found.ts";
import { createFuzzerTurns, FUZZER_SCENARIO, fuzzerPlans, fuzzerShare } from "./fuzzers.ts";
import type { FaultOptions } from "./options.ts";
import type { Probe } from "./probes.ts";
import { Reach } from "./reach.ts";
import { costOf, RegressionReach } from "./regression-choice.ts";
import { createTurns } from "./turns.ts";

/** These parameters switch to other code. */
const VARIANTS = ["multi-paxos(reads=lease)", "chain(craq=1)"];

/** The CPU time after which a run counts as hanging. The longest scenarios need about two seconds. */
const RUN_LIMIT_MS = 20_000;

/** The fuzzers' scenarios are slow, so their first runs come after those of half of the shipped scenarios. */
const FUZZERS_FIRST_TURN = 0.25;

/** The regressions get at most this share of a time budget. */
const REGRESSION_SHARE = 0.15;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Runs a plan, with its variations if it has any. */
export async function runOn(workers: WorkerPool, plan: Plan): Promise<KeptRun | Error> {
  const [ran] = await runWatched([{ kind: "kept", plan } as const], workers, { limitMs: RUN_LIMIT_MS });
  return ran as KeptRun | Error;
}

export interface SearchOptions extends Pick<FaultOptions, "budget" | "firstSeed" | "isStrict"> {
  readonly workers: WorkerPool;
  readonly probes: readonly Probe[];
  readonly takeHits: () => readonly number[];
  readonly changedFiles: readonly string[];
}

export class Search {
  readonly reach: Reach;
  /** The reach of the fuzzers that ran alone, each under its name in place of a scenario's. */
  readonly fuzzerReach: Reach;
  readonly counts = { regressions: 0, allRegressions: 0, runs: 0, fuzzerRuns: 0, allScenarios: 0 };
  readonly scenariosRun = new Set<string>();
  private readonly options: SearchOptions;
  private readonly budgetMs: number;
  private uncountedMs = 0;

  constructor(options: SearchOptions) {
    this.options = options;
    this.budgetMs = "cpuMs" in options.budget ? options.budget.cpuMs : Infinity;
    this.reach = new Reach(options.probes);
    this.fuzzerReach = new Reach(options.probes);
  }

  get nextSeed(): number {
    return this.options.firstSeed + this.counts.runs;
  }

  spentMs(): number {
    return cpuMs() - this.uncountedMs;
  }

  spentText(): string {
    return `${(this.spentMs() / 1000).toFixed(1)} CPU seconds`;
  }

  async outsideBudget<Result>(work: () => Promise<Result>): Promise<Result> {
    const startedMs = cpuMs();
    return work().finally(() => (this.uncountedMs += cpuMs() - startedMs));
  }

  /**
   * Yields the failures of each run, until the budget is spent.
   * @param hasFailed whether a run has failed. Another failure of a fuzzer would then add nothing
   */
  async *runs(hasFailed: () => boolean): AsyncGenerator<Found[]> {
    yield* this.regressions();
    const { counts, reach, fuzzerReach } = this;
    const { budget, probes } = this.options;
    const all = allJobs();
    counts.allScenarios = new Set(all.map(({ scenario }) => scenario.name)).size;
    // The fuzzers are chosen by their CPU time and by the probes, so they need a time budget and a change.
    const runFuzzer = "cpuMs" in budget && probes.length > 0 ? this.fuzzerRunner(all) : null;
    // That scenario takes seconds to run the same fuzzers all at once.
    const jobs = all.filter(({ scenario }) => runFuzzer === null || scenario.name !== FUZZER_SCENARIO);
    const turns = createTurns(jobs, reach);
    const beganMs = this.spentMs();
    let fuzzedMs = 0;
    while (
      "runs" in budget ? counts.runs < budget.runs : counts.runs === 0 || this.spentMs() < budget.cpuMs
    ) {
      const startedMs = this.spentMs();
      const share = fuzzerShare(reach, fuzzerReach, counts.fuzzerRuns >= FUZZER_NAMES.length);
      const isFuzzerDue = !hasFailed() && fuzzedMs < share * (startedMs - beganMs);
      if (runFuzzer !== null && counts.runs > 0 && isFuzzerDue) {
        const found = await runFuzzer();
        fuzzedMs += this.spentMs() - startedMs;
        yield found;
      } else {
        const jobIndex = turns.next(this.nextSeed);
        const found = await this.runScenario(jobs[jobIndex] as FileJob);
        // A fixed number of runs must not depend on the speed of the computer.
        turns.add(jobIndex, "runs" in budget ? 1 : Math.max(1, this.spentMs() - startedMs));
        yield found;
      }
    }
  }

  /**
   * Replays the edited regressions whole. Replays the others without their variations, cheapest first, unless
   * they cannot execute the change. Those that do execute it share the remaining time for their variations.
   */
  private async *regressions(): AsyncGenerator<Found[]> {
    const { isStrict, changedFiles, probes, takeHits, workers } = this.options;
    const all = await loadRegressions(regressionFiles(REGRESSION_FOLDERS));
    this.counts.allRegressions = all.length;
    const isRequired = ({ file }: LoadedPlan): boolean => isStrict || changedFiles.includes(pathOf(file));
    const ordered = all.toSorted(
      (a, b) => Number(isRequired(b)) - Number(isRequired(a)) || costOf(a.plan) - costOf(b.plan),
    );
    const known = new RegressionReach(probes);
    const endMs = this.spentMs() + REGRESSION_SHARE * this.budgetMs;
    const replay = async ({ file, plan }: LoadedPlan, variations: number): Promise<Found[]> => {
      const ran = await runOn(workers, { ...plan, regression: { ...plan.regression, variations } });
      return regressionFailures({ file, plan }, ran, isStrict);
    };

    const toVary: { regression: LoadedPlan; costMs: number }[] = [];
    for (const regression of ordered) {
      const { plan } = regression;
      const startedMs = this.spentMs();
      if (!isRequired(regression) && (startedMs >= endMs || !known.mayExecute(plan))) continue;
      const variationCount = variationCountOf(plan);
      const isWhole = isRequired(regression) || variationCount === 0;
      let found = await replay(regression, isWhole ? variationCount : 0);
      const costMs = Math.max(1, this.spentMs() - startedMs);
      // A variation may still test what the plan itself no longer does.
      if (!isWhole && found[0]?.kind === "outdated") found = await replay(regression, variationCount);
      const hits = takeHits();
      this.reach.add(null, plan.policy, hits);
      if (known.add(plan, hits) && !isWhole && found.length === 0) toVary.push({ regression, costMs });
      this.counts.regressions++;
      yield found;
    }
    for (const [index, { regression, costMs }] of toVary.entries()) {
      const affordable = Math.floor((endMs - this.spentMs()) / (toVary.length - index) / costMs);
      if (affordable < 1) continue;
      const found = await replay(regression, Math.min(affordable, variationCountOf(regression.plan)));
      this.reach.add(null, regression.plan.policy, takeHits());
      yield found.filter(({ kind }) => kind !== "outdated");
    }
  }

  private async runScenario(job: FileJob): Promise<Found[]> {
    const { workers, firstSeed, takeHits } = this.options;
    const { rows } = await runCampaign({
      jobs: [job],
      seeds: { first: firstSeed, last: firstSeed + SEEDS_MAX - 1 },
      slice: { first: this.nextSeed, last: this.nextSeed },
      executor: workers,
      // A new thread would spend seconds on compiling the same code again.
      keepsWorkers: true,
      runLimitMs: RUN_LIMIT_MS,
    });
    this.counts.runs++;
    this.scenariosRun.add(job.scenario.name);
    this.reach.add(job.scenario.name, job.policy, takeHits());
    const isExpected = expectedViolations(registry, false);
    return rows
      .flatMap((row) => rowFindings(row, isExpected))
      .filter((finding) => !finding.isExpected)
      .map((finding) => foundIn(job, finding));
  }

  /** Returns a function that runs the fuzzer whose turn it is. */
  private fuzzerRunner(jobs: readonly FileJob[]): () => Promise<Found[]> {
    const { workers, firstSeed, takeHits } = this.options;
    const job = jobs.find(({ scenario }) => scenario.name === FUZZER_SCENARIO) as FileJob;
    const { policy } = job;
    const nextPlan = fuzzerPlans((seed) => planOf(registry, job, seed), firstSeed);
    const turns = createFuzzerTurns(this.fuzzerReach);
    return async () => {
      const startedMs = this.spentMs();
      const name = turns.next();
      const plan = nextPlan(name);
      const ran = await runOn(workers, plan);
      this.fuzzerReach.add(name, policy, takeHits());
      turns.add(name, Math.max(1, this.spentMs() - startedMs));
      this.counts.fuzzerRuns++;
      const { seed } = plan;
      const failures = ran instanceof Error ? [errorFailure(policy, ran)] : ran.failures;
      return failures.filter(isUnexpected).map((failure) => ({
        ...foundBy(plan, failure),
        where: `${FUZZER_SCENARIO}, seed ${seed}`,
        file: pathOf(job.file),
        command: replayLine(pathOf(job.file), { policy, seed, monitors: "all" }),
      }));
    };
  }
}

/** The path as git prints it. */
const pathOf = (file: string): string => relative(".", file).replaceAll("\\", "/");

export function regressionFailures(
  { file, plan }: Pick<LoadedPlan, "file" | "plan">,
  ran: KeptRun | Error,
  isStrict: boolean,
): Found[] {
  const run = {
    where: `the regression ${basename(file, ".json")}`,
    file: pathOf(file),
    regression: plan,
    command: ownCommand("replay", file),
  };
  const isError = ran instanceof Error;
  const { expected, invariant } = plan.regression;
  const failures = (isError ? [errorFailure(plan.policy, ran)] : ran.failures).filter(
    (failure) =>
      isUnexpected(failure) && (expected === "passes" || failure.violation.invariant !== invariant),
  );
  if (isError || failures.length > 0)
    return failures.map((failure) => ({
      ...run,
      ...foundBy((isError ? undefined : ran.substitute) ?? plan, failure),
    }));
  const { isAsExpected, summary, notApplied } = judgeRegression(plan, ran);
  if (isAsExpected && !(isStrict && notApplied.length > 0)) return [];
  const problem = isAsExpected
    ? `sets random choices that its run no longer makes: ${notApplied.join(", ")}`
    : summary;
  return [{ ...run, summary: problem, kind: "outdated", plan: null }];
}

function foundBy(plan: Plan, failure: Failure): Pick<Found, "summary" | "kind" | "plan"> {
  const { violation } = failure;
  return {
    summary: describe(violation.invariant, violation.summary, violation),
    kind: kindOf(violation),
    plan: withUnshrunkFailure(plan, failure),
  };
}

/** Every scenario with all monitors, under each policy that gives guarantees. */
function allJobs(): FileJob[] {
  const cwd = process.cwd();
  const policies = registry.systems.flatMap((system) => system.policies);
  const jobs = campaignJobs(
    scenarioFiles(["scenarios", FUZZER_SCENARIOS], cwd),
    [...soundPolicies, ...VARIANTS],
    cwd,
  )
    .filter(({ policy, scenario }) => subjectProblem(policy, policies, scenario.cluster.replication) === null)
    .map((job): FileJob => ({ ...job, monitors: "all", scenario: { ...job.scenario, monitors: "all" } }));
  return scheduleBuiltInJobs(jobs).map((job) => ({ firstTurn: FUZZERS_FIRST_TURN, ...job }));
}

function foundIn(job: FileJob, finding: Finding): Found {
  const { scenario, policy, seed, name, violation } = finding;
  return {
    where: `${scenario}${fuzzerFailureIn(violation) ? "" : ` under ${policy}`}, seed ${seed}`,
    file: pathOf(job.file),
    summary: describe(name, finding.summary, violation),
    kind: kindOf(violation),
    plan: findingPlans(registry, [job], [finding], { runLimitMs: RUN_LIMIT_MS }).failingPlanOf(finding),
    command: replayLine(job.scenario.isShipped ? scenario : pathOf(job.file), {
      policy,
      seed,
      monitors: "all",
    }),
  };
}

function describe(name: string, summary: string, violation: Violation | null): string {
  return fuzzerFailureIn(violation) ?? `${name}: ${summaryText({ summary, violation })}`;
}
