/** After a campaign on services, finds an explanation and a source line for each finding, within a fraction of the campaign's time. */
import { join } from "node:path";
import { shownWarnings } from "../../campaign/report/campaign/check-warnings.ts";
import { commandLine } from "../../campaign/report/text/command-line.ts";
import { type Diagnosis, ownStoryOf } from "../../campaign/search/diagnosis.ts";
import { type CampaignDocument, documentFindings } from "../../campaign/search/document/document.ts";
import { groupFindings } from "../../campaign/search/finding-groups.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import { findingStore, keepPage } from "../../campaign/search/plan-store.ts";
import { SERVER_NONDETERMINISM } from "../../campaign/search/tally.ts";
import type { WorkerPool } from "../../campaign/search/worker-pool.ts";
import { plainStory } from "../../campaign/report/run/shrink-report.ts";
import type { PlanRegression } from "../../engine/contract/plan.ts";
import { isTrialScenario } from "../../campaign/trials/trials.ts";
import { outputText } from "../../engine/files/output.ts";
import { findSubject } from "../../engine/registry/registry.ts";
import { type CliContext, printLines } from "../context.ts";
import { catchInterrupt } from "../interrupt.ts";
import { createStatusLine, showWhile } from "../status-line.ts";
import { writeProblem } from "../write-problem.ts";
import type { Diagnosed, DiagnoseTask } from "./diagnose-task.ts";
import type { RunFlags } from "../routes/run.ts";
import type { FindingPlans } from "./save-findings.ts";
import { startBudget, type TimeBudget } from "./time-budget.ts";

/** The time allowed for diagnosis, as a fraction of the time that the search took. */
const SHARE = 0.25;
/** Only this many failures are diagnosed, because users rerun the campaign after fixing the first few. */
const FAILURES_MAX = 10;
/** This many warnings are diagnosed even if the time for diagnosis has run out. */
const WARNINGS_MIN = 3;
/**
 * Costs, measured in plain runs: shrinking starts with one full run, a run that tracks source lines costs three, and shrinking is
 * only worthwhile with time for four more.
 */
const RUNS = { first: 1, story: 3, worthShrinking: 4 };
/** Extra time before a diagnosis is aborted. A limit is needed because a shrunk plan may loop forever. */
const PATIENCE_MS = 60_000;

interface Subject extends Pick<Finding, "scenario" | "policy" | "seed" | "name" | "summary"> {
  /** Null if this is a warning rather than a failure. */
  readonly failure: {
    readonly id: string;
    readonly finding: Finding;
    readonly findings: readonly Finding[];
  } | null;
}

/** The names of the requests in all trials that showed a finding. */
function affectedRequests(findings: readonly Finding[], plans: FindingPlans): string[] {
  const names = findings.flatMap(({ scenario, policy, routes = [] }) =>
    routes.flatMap(({ seed }) => {
      const { operations = [], trials } = plans.planOf({ scenario, policy, seed }) ?? {};
      return operations.flatMap(({ id, f }) =>
        trials?.pairs.some(({ requests }) => requests.includes(id)) ? f : [],
      );
    }),
  );
  return [...new Set(names)].sort();
}

/**
 * Explains the findings of a campaign on services. Findings from trials already have an explanation. Other failures and the first
 * warnings get one unless the time budget ends. Any time left goes to shrinking and further warnings.
 */
export async function diagnoseFindings(
  { process, takeOver }: CliContext,
  document: CampaignDocument,
  plans: FindingPlans,
  flags: Pick<RunFlags, "reports" | "html" | "shrink" | "shrinkBudget" | "strict">,
  executor: WorkerPool,
  budget: TimeBudget = startBudget(),
): Promise<Diagnosis[]> {
  const isOfServices = ({ policy }: { readonly policy: string }): boolean =>
    findSubject(plans.registry.systems, policy)?.system.machines !== undefined;
  const failures = groupFindings(documentFindings(document).filter(({ isExpected }) => !isExpected))
    .filter(({ finding }) => finding.kind === "violation" && isOfServices(finding))
    .map((group): Subject => ({ ...group.finding, failure: group }));
  const warnings = shownWarnings(document)
    .filter(({ name }) => name !== SERVER_NONDETERMINISM)
    .map((each): Subject => ({ ...each, failure: null }));
  const queue = [...failures, ...warnings.filter(isOfServices)];
  if (queue.length === 0 || document.stoppedBy === "signal") return [];

  const pool = executor as unknown as WorkerPool<DiagnoseTask, Diagnosed | null>;
  const store = findingStore(flags.reports);
  // An explicit `--shrink-budget` is in addition to the campaign's time budget.
  const budgetLeftMs = (): number => (flags.shrinkBudget === undefined ? budget.leftMs() : Infinity);
  const endMs =
    performance.now() + (flags.shrinkBudget ?? Math.min(SHARE * document.timings.elapsedMs, budgetLeftMs()));
  const interrupt = catchInterrupt(process, takeOver);
  const status = createStatusLine(process.stderr, "when slow");
  const found = new Map<Subject, Diagnosis>();
  const problems = new Set<string>();

  const rowOf = ({ scenario, policy }: Subject) =>
    document.rows.find((row) => row.scenario === scenario && row.policy === policy);

  function runMsOf(subject: Subject): number {
    const row = rowOf(subject);
    return (
      (row ? (document.timings.busyMs[document.rows.indexOf(row)] ?? 0) : 0) /
      Math.max(1, row?.tally.seedCount ?? 1)
    );
  }

  /** The time for shrinking one failure. The remaining time is divided among the failures that are still waiting. */
  function shrinkMsOf(subject: Subject): number {
    const waiting = failures
      .slice(failures.indexOf(subject), FAILURES_MAX)
      .filter(({ scenario }) => !isTrialScenario(scenario));
    if (subject.failure === null || !waiting.includes(subject)) return 0;
    const shareMs = (endMs - performance.now()) / Math.ceil(waiting.length / pool.workerCount);
    const leftMs = shareMs - RUNS.story * runMsOf(subject);
    return leftMs >= (RUNS.first + RUNS.worthShrinking) * runMsOf(subject) ? leftMs : 0;
  }

  async function perform(task: DiagnoseTask, runMs: number, leftMs = Infinity): Promise<Diagnosed | null> {
    const limitMs = Math.min(leftMs, budgetLeftMs(), task.shrinkMs + PATIENCE_MS + 30 * runMs);
    if (limitMs <= 0) return null;
    const limit = AbortSignal.timeout(Math.ceil(limitMs));
    const result = await pool.perform(task, AbortSignal.any([interrupt.signal, limit])).catch(() => null);
    const isToRepeat = result === null && task.shrinkMs > 0 && !interrupt.signal.aborted;
    return isToRepeat ? perform({ ...task, shrinkMs: 0 }, runMs) : result;
  }

  async function diagnose(subject: Subject): Promise<void> {
    const { scenario, policy, seed, name, summary, failure } = subject;
    if (failure === null && isTrialScenario(scenario)) {
      const { story } =
        rowOf(subject)?.tally.warnings?.find(
          (each) => each.name === name && each.seed === seed && each.example === summary,
        ) ?? {};
      if (story)
        found.set(subject, { scenario, policy, seed, name, example: summary, ...story, shrunk: null });
      return;
    }
    const plan = plans.planOf(subject);
    if (plan === null) return;
    const file = `${failure?.id}.plan.json`;
    const { violation = null, shape = null } = failure?.finding ?? {};
    const shrinkMs = flags.shrink ? 0 : shrinkMsOf(subject);
    // Only a shrunk plan needs a new HTML page. An unshrunk plan uses the page of its original run.
    const pageCommand =
      flags.html && shrinkMs > 0
        ? commandLine(["npx", "cache-sim", "replay", join(store.folder, file)])
        : null;
    const isOwed =
      failure === null ? warnings.indexOf(subject) < WARNINGS_MIN : failures.indexOf(subject) < FAILURES_MAX;
    const leftMs = isOwed ? Infinity : failure === null ? endMs - performance.now() : 0;
    const task = {
      kind: "diagnose",
      plan,
      name,
      summary,
      shrinkMs,
      pageCommand,
      isStrict: flags.strict,
    } as const;
    const result =
      violation?.steps === undefined
        ? leftMs > 0 && (await perform(task, runMsOf(subject), leftMs))
        : { plan, story: { ...ownStoryOf(violation), summary, shrunk: null }, page: null };
    const diagnosis: Diagnosis | null = result
      ? { scenario, policy, seed, name, example: summary, ...result.story }
      : null;
    if (diagnosis !== null) found.set(subject, diagnosis);
    if (failure === null) return;
    try {
      const regression: PlanRegression = {
        story: outputText(plainStory(diagnosis ?? subject)),
        expected: "passes",
        invariant: name,
        shape: [...(shape ?? [name])],
        ...(result && "retest" in result && result.retest),
        ...(plan.trials && { routes: affectedRequests(failure.findings, plans) }),
      };
      const path = store.keep(file, { ...(result ? result.plan : plan), regression });
      const page = result ? result.page : null;
      const pagePath = keepPage(path, page);
      if (diagnosis !== null)
        found.set(subject, { ...diagnosis, plan: path, ...(page !== null && { page: pagePath }) });
    } catch (error) {
      problems.add(writeProblem(store.folder, error));
    }
  }

  let next = 0;
  async function work(): Promise<void> {
    while (next < queue.length && !interrupt.signal.aborted) {
      const text = `finding the cause of ${next + 1} of ${queue.length} findings`;
      await showWhile(status, text, diagnose(queue[next++] as Subject));
    }
  }
  try {
    await Promise.all(Array.from({ length: pool.workerCount }, work));
  } finally {
    status.clear();
    interrupt.release();
  }
  if (budgetLeftMs() <= 0 && failures.some((subject) => !found.has(subject)))
    problems.add(
      "--time-budget: time ran out before every finding was explained. Replay a finding to get its explanation",
    );
  printLines(process.stderr, [...problems]);
  return queue.flatMap((subject) => found.get(subject) ?? []);
}
