/**
 * After a campaign that tests services, finds an explanation and a source line for each finding. This work is
 * limited to a fraction of the time that the campaign took.
 */
import { join } from "node:path";
import { shownWarnings } from "../../../campaign/report/campaign/check-warnings.ts";
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import { type Diagnosis, ownStoryOf } from "../../../campaign/search/diagnosis.ts";
import { type CampaignDocument, documentFindings } from "../../../campaign/search/document/document.ts";
import { groupFindings, type FindingGroup } from "../../../campaign/search/finding-groups.ts";
import type { Finding } from "../../../campaign/search/findings.ts";
import { findingStore, keepPage, type PlanStore } from "../../../campaign/search/plan-store.ts";
import { SERVER_NONDETERMINISM } from "../../../campaign/search/tally.ts";
import type { WorkerPool } from "../../../campaign/search/worker-pool.ts";
import { plainStory } from "../../../campaign/report/run/shrink-report.ts";
import { asRegression } from "../../../engine/regressions/regressions.ts";
import { isTrialScenario } from "../../../campaign/trials/trials.ts";
import { outputText } from "../../../engine/files/output.ts";
import { findSubject } from "../../../engine/registry/registry.ts";
import { type CliContext, printLines } from "../../../cli/context.ts";
import { catchInterrupt } from "../../../cli/interrupt.ts";
import { createStatusLine, showWhile } from "../../../cli/status-line.ts";
import { writeProblem } from "../../../cli/write-problem.ts";
import { keepRelatedPairs, scopeOf } from "./finding-scope.ts";
import type { Diagnosed, DiagnoseTask } from "./diagnose-task.ts";
import { startBudget, type TimeBudget } from "../../../cli/commands/run/search/time-budget.ts";
import type { FindingPlans, DiagnosisFlags } from "../../../cli/commands/run/run-types.ts";

/** The time allowed for diagnosis, as a fraction of the time that the search took. */
const SHARE = 0.25;
/** Only this many failures are diagnosed, because users rerun the campaign after fixing the first few. */
const FAILURES_MAX = 10;
/** This many warnings are diagnosed even if the time for diagnosis has run out. */
const WARNINGS_MIN = 3;
/**
 * Time estimates, as multiples of one ordinary run: to start shrinking (`first`), to track source lines
 * (`story`), and the least that makes shrinking worthwhile (`worthShrinking`).
 */
const RUNS = { first: 1, story: 3, worthShrinking: 4 };
/** Extra time before a diagnosis is aborted. A limit is needed because a shrunk plan may loop forever. */
const TIMEOUT_MARGIN_MS = 60_000;

interface Symptom extends Pick<Finding, "scenario" | "policy" | "seed" | "name" | "summary"> {
  /** The details of a failure, or null for a warning. */
  readonly failure: FindingGroup | null;
}

/**
 * Explains the findings of a campaign that tests services. Findings from the systematic tests of requests
 * (trials) already have an explanation. Other failures and the first warnings get one unless the time budget
 * ends. Any time left goes to shrinking and further warnings.
 */
export async function diagnoseFindings(
  { process, takeOver }: CliContext,
  document: CampaignDocument,
  plans: FindingPlans,
  flags: DiagnosisFlags,
  executor: WorkerPool,
  budget: TimeBudget = startBudget(),
): Promise<Diagnosis[]> {
  const isOfServices = ({ policy }: { readonly policy: string }): boolean =>
    findSubject(plans.registry.systems, policy)?.system.machines !== undefined;
  const failures = groupFindings(documentFindings(document).filter(({ isExpected }) => !isExpected))
    .filter(({ finding }) => finding.kind === "violation" && isOfServices(finding))
    .map((group): Symptom => ({ ...group.finding, failure: group }));
  const warnings = shownWarnings(document)
    .filter(({ name }) => name !== SERVER_NONDETERMINISM)
    .map((each): Symptom => ({ ...each, failure: null }));
  const queue = [...failures, ...warnings.filter(isOfServices)];
  if (queue.length === 0 || document.stoppedBy === "signal") return [];

  const pool = executor as unknown as DiagnoserOptions["pool"];
  const interrupt = catchInterrupt(process, takeOver);
  const { signal } = interrupt;
  const diagnoser = new Diagnoser({ document, plans, flags, pool, budget, signal, failures, warnings });
  const { diagnoses, problems } = diagnoser;
  const status = createStatusLine(process.stderr, "when slow");
  let next = 0;
  async function work(): Promise<void> {
    while (next < queue.length && !signal.aborted) {
      const text = `finding the cause of ${next + 1} of ${queue.length} findings`;
      await showWhile(status, text, diagnoser.diagnose(queue[next++] as Symptom));
    }
  }
  try {
    await Promise.all(Array.from({ length: pool.workerCount }, work));
  } finally {
    status.clear();
    interrupt.release();
  }
  if (diagnoser.budgetLeftMs() <= 0 && failures.some((symptom) => !diagnoses.has(symptom)))
    problems.add(
      "--time-budget: time ran out before every finding was explained. Replay a finding to get its explanation",
    );
  printLines(process.stderr, [...problems]);
  return queue.flatMap((symptom) => diagnoses.get(symptom) ?? []);
}

interface DiagnoserOptions {
  readonly document: CampaignDocument;
  readonly plans: FindingPlans;
  readonly flags: DiagnosisFlags;
  readonly pool: WorkerPool<DiagnoseTask, Diagnosed | null>;
  readonly budget: TimeBudget;
  readonly signal: AbortSignal;
  readonly failures: readonly Symptom[];
  readonly warnings: readonly Symptom[];
}

/**
 * Diagnoses failures and warnings in the workers, divides the available time among them, and saves the
 * failures' plans.
 */
class Diagnoser {
  readonly diagnoses = new Map<Symptom, Diagnosis>();
  readonly problems = new Set<string>();
  private readonly options: DiagnoserOptions;
  private readonly store: PlanStore;
  /** The deadline for optional work: shrinking plans, and diagnosing more than `WARNINGS_MIN` warnings. */
  private readonly endMs: number;

  constructor(options: DiagnoserOptions) {
    const { flags, document } = options;
    this.options = options;
    this.store = findingStore(flags.reports);
    const shareMs = SHARE * document.timings.elapsedMs;
    this.endMs = performance.now() + (flags.shrinkBudget ?? Math.min(shareMs, this.budgetLeftMs()));
  }

  /** The campaign's remaining time budget. An explicit `--shrink-budget` is in addition to it. */
  budgetLeftMs(): number {
    const { flags, budget } = this.options;
    return flags.shrinkBudget === undefined ? budget.leftMs() : Infinity;
  }

  async diagnose(symptom: Symptom): Promise<void> {
    const { plans, flags } = this.options;
    const { scenario, policy, seed, name, summary, failure } = symptom;
    const identity = { scenario, policy, seed, name, example: summary };
    if (failure === null && isTrialScenario(scenario)) {
      const { story } =
        this.rowOf(symptom)?.tally.warnings?.find(
          (each) => each.name === name && each.seed === seed && each.example === summary,
        ) ?? {};
      if (story) this.diagnoses.set(symptom, { ...identity, ...story, shrunk: null });
      return;
    }
    const plan = plans.planOf(symptom);
    if (plan === null) return;
    const shrinkMs = flags.shrink ? 0 : this.shrinkMsOf(symptom);
    // Only a shrunk plan needs a new HTML page. An unshrunk plan uses the page of its original run.
    const pageCommand =
      flags.html && shrinkMs > 0 ? ownCommand("replay", join(this.store.folder, planNameOf(symptom))) : null;
    const leftMs = this.timeLimitMsOf(symptom);
    const isStrict = flags.strict;
    const task = { kind: "diagnose", plan, name, summary, shrinkMs, pageCommand, isStrict } as const;
    const violation = failure?.finding.violation;
    let result: Diagnosed | null = null;
    if (violation?.steps !== undefined)
      result = { plan, story: { ...ownStoryOf(violation), summary, shrunk: null }, page: null };
    else if (leftMs > 0) result = await this.perform(task, this.runMsOf(symptom), leftMs);
    if (result !== null) this.diagnoses.set(symptom, { ...identity, ...result.story });
    this.savePlan(symptom, result);
  }

  /** Runs a task in a worker. If it fails or times out while shrinking, it is retried without shrinking. */
  private async perform(task: DiagnoseTask, runMs: number, leftMs = Infinity): Promise<Diagnosed | null> {
    const { pool, signal } = this.options;
    const limitMs = Math.min(leftMs, this.budgetLeftMs(), task.shrinkMs + TIMEOUT_MARGIN_MS + 30 * runMs);
    if (limitMs <= 0) return null;
    const limit = AbortSignal.timeout(Math.ceil(limitMs));
    const result = await pool.perform(task, AbortSignal.any([signal, limit])).catch(() => null);
    const isToRepeat = result === null && task.shrinkMs > 0 && !signal.aborted;
    return isToRepeat ? this.perform({ ...task, shrinkMs: 0 }, runMs) : result;
  }

  /**
   * Replaces the plan that `keepFindings` saved by the shrunk one, with what the diagnosis found. Warnings
   * get no file.
   */
  private savePlan(symptom: Symptom, result: Diagnosed | null): void {
    const { failure } = symptom;
    const { plans } = this.options;
    const plan = failure && plans.failingPlanOf(failure.finding);
    if (failure === null || plan === null) return;
    const diagnosis = this.diagnoses.get(symptom);
    try {
      const details = {
        ...plan.failure,
        story: outputText(plainStory(diagnosis ?? symptom)),
        ...result?.retest,
        ...(plan.trials && scopeOf(failure, plans)),
      };
      const kept = asRegression({ ...(result?.plan ?? plan), failure: details }, "passes");
      const path = this.store.keep(planNameOf(symptom), kept);
      if (plan.trials) keepRelatedPairs(this.options.flags.reports, failure, kept, plans);
      const page = result?.page ?? null;
      const pagePath = keepPage(path, page);
      if (diagnosis !== undefined)
        this.diagnoses.set(symptom, { ...diagnosis, plan: path, ...(page !== null && { page: pagePath }) });
    } catch (error) {
      this.problems.add(writeProblem(this.store.folder, error));
    }
  }

  /**
   * Returns the time limit for diagnosing one finding. The first few failures and warnings have no limit.
   * Further warnings get the remaining time, and further failures get 0, so they are not diagnosed.
   */
  private timeLimitMsOf(symptom: Symptom): number {
    const { failures, warnings } = this.options;
    if (symptom.failure !== null) return failures.indexOf(symptom) < FAILURES_MAX ? Infinity : 0;
    return warnings.indexOf(symptom) < WARNINGS_MIN ? Infinity : this.endMs - performance.now();
  }

  /**
   * The time for shrinking one failure. The remaining time is divided among the failures that are still
   * waiting.
   */
  private shrinkMsOf(symptom: Symptom): number {
    const { failures, pool } = this.options;
    const waiting = failures
      .slice(failures.indexOf(symptom), FAILURES_MAX)
      .filter(({ scenario }) => !isTrialScenario(scenario));
    if (symptom.failure === null || !waiting.includes(symptom)) return 0;
    const shareMs = (this.endMs - performance.now()) / Math.ceil(waiting.length / pool.workerCount);
    const runMs = this.runMsOf(symptom);
    const leftMs = shareMs - RUNS.story * runMs;
    return leftMs >= (RUNS.first + RUNS.worthShrinking) * runMs ? leftMs : 0;
  }

  /** The average duration of a run in the campaign's row for this symptom. */
  private runMsOf(symptom: Symptom): number {
    const { rows, timings } = this.options.document;
    const row = this.rowOf(symptom);
    return row ? (timings.busyMs[rows.indexOf(row)] ?? 0) / Math.max(1, row.tally.seedCount) : 0;
  }

  private rowOf({ scenario, policy }: Symptom): CampaignDocument["rows"][number] | undefined {
    return this.options.document.rows.find((row) => row.scenario === scenario && row.policy === policy);
  }
}

const planNameOf = ({ failure }: Symptom): string => `${failure?.id}.plan.json`;
