import { performance } from "node:perf_hooks";
import { runCampaign } from "../../../../campaign/search/campaign.ts";
import { span } from "../../../../campaign/report/text/units.ts";
import type { SeedRange } from "../../../../engine/registry/job.ts";
import type { CampaignReport, SeedResults } from "../../../../campaign/search/ledger.ts";
import type { Schedule } from "../../../../campaign/search/schedule.ts";
import type { WorkerPool } from "../../../../campaign/search/worker-pool.ts";
import type { KeptPlan } from "../../../../campaign/search/document/document.ts";
import { type CliContext, printLines } from "../../../context.ts";
import type { ExitCode } from "../../../exit-code.ts";
import { progressText, slowRunText } from "../../../progress.ts";
import type { FileJob } from "../prepare/campaign-jobs.ts";
import { type CorpusFailure, type LoadedPlan, runCorpus, runRegressions } from "./replay-saved-plans.ts";
import type { RunFlags } from "../../../routes/run.ts";
import { isIncomplete, routesFirst } from "../../routes-first.ts";
import type { TimeBudget } from "./time-budget.ts";
import { beginWork } from "../../../interrupt.ts";

export interface CampaignParts {
  readonly jobs: readonly FileJob[];
  /** The seeds of this shard, or null if it has none because there are more shards than seeds. */
  readonly slice: SeedRange | null;
  readonly regressions: readonly LoadedPlan[];
  /** The search of the previous stage of races, if any. The saved plans are not run again. */
  readonly begun?: FinishedCampaign | undefined;
  readonly budget: TimeBudget;
  /**
   * Whether the campaign tests services. Their runs may outlast the time budget, and part of the budget is
   * kept for explaining failures.
   */
  readonly hasServices: boolean;
  /** The locations of the failures that the baseline report already has, as returned by `knownIn`. */
  readonly known: ReadonlySet<string>;
  readonly executor: WorkerPool;
  /** Saves the plans of the failures among the results of a job. */
  readonly keepFailures: (job: FileJob, results: SeedResults) => void;
  /** Prints the failures among the results of a job. */
  readonly announceFailures: (job: FileJob, results: SeedResults) => void;
  /** Saves the results so far, in case the process is killed. */
  readonly keep: (soFar: Omit<FinishedCampaign, "exitCode">) => void;
}

export interface FinishedCampaign {
  readonly report: CampaignReport;
  readonly exitCode: ExitCode | null;
  /** The regressions with an unexpected result. */
  readonly wrong: readonly KeptPlan[];
  /** Warnings about regression plans that still pass, but exercise less than when they were saved. */
  readonly remarks?: readonly string[] | undefined;
  /** The plans of the corpus that still fail. */
  readonly corpus: readonly CorpusFailure[];
  /** How many request pairs and faults were not tried again, because an unfinished search had tried them. */
  readonly reusedCount?: number;
  /** The last seed of the races that this command has searched in its stages so far. */
  readonly stagedCount?: number;
  /** Set if only a stage of races was searched, and nothing has ended the command. */
  readonly goesOn?: boolean;
}

/**
 * After this time, a campaign announces each job's first failures when it finds them. Trials announce all,
 * from the start.
 */
const LONG_MS = 10_000;

/** Replays the regressions and the corpus, then runs the campaign, and shows their progress. */
export async function printedCampaign(
  context: CliContext,
  flags: RunFlags,
  parts: CampaignParts,
): Promise<FinishedCampaign> {
  const { process } = context;
  const { jobs, slice, regressions, known, executor, keep, budget, hasServices, begun } = parts;
  const { seeds, corpus } = flags;
  const work = beginWork(context, "when slow");
  const replay = { workers: executor, limitMs: flags.runLimit, signal: work.signal };
  const announced = new Set<FileJob>();
  let [reservedMs, reusedCount] = [0, begun?.reusedCount ?? 0];
  const failuresMax = flags.failFast ? 1 : flags.maxFailures;
  let failedCount = 0;
  function announce(lines: readonly string[]): void {
    work.clear();
    printLines(process.stderr, lines);
  }
  try {
    if (regressions.length > 0 || corpus !== undefined) budget.begin("the saved plans");
    const { wrong, remarks } = begun ?? (await runRegressions(context, regressions, replay));
    const failing =
      begun?.corpus ?? (corpus === undefined ? [] : await runCorpus(context, corpus, replay, flags));
    budget.begin("the search");
    const timeBudgetMs = searchBudgetMs(context, flags.timeBudget, parts);
    const report =
      slice === null
        ? nothingRun(seeds)
        : await runCampaign({
            jobs,
            seeds,
            slice,
            schedule: scheduleOf(slice, parts),
            isStrict: flags.strict,
            failuresMax,
            known,
            timeBudgetMs,
            mustEnd: () => hasServices && budget.leftMs() <= reservedMs,
            onResults(jobIndex, part) {
              const [job, { violations, warnings = [] }] = [jobs[jobIndex] as FileJob, part.tally];
              failedCount += part.failedSeeds.length;
              // The results of this command's earlier stages come from the disk cache too.
              if (part.isReused === true && jobIndex === 0 && part.seeds.last <= (begun?.stagedCount ?? 0))
                return;
              if (part.isReused === true) reusedCount += part.tally.seedCount;
              if (part.failedSeeds.length > 0) parts.keepFailures(job, part);
              // Reserve time for diagnosis, except for trials, whose findings already include an explanation.
              if (!job.trials && violations.length + warnings.length > 0 && flags.shrinkBudget === undefined)
                reservedMs = DIAGNOSIS_SHARE * (timeBudgetMs ?? 0);
              const isDue = job.trials !== undefined || (!announced.has(job) && performance.now() >= LONG_MS);
              if (!isDue || part.failedSeeds.length === 0 || failuresMax === 1) return;
              announced.add(job);
              work.clear();
              parts.announceFailures(job, part);
            },
            runLimitMs: flags.runLimit,
            executor,
            keepsWorkers: true,
            signal: work.signal,
            onProgress: (now) => work.show(progressText(now, budget.leftMs(), flags.fillsBudget)),
            onSlowRun: (slow) => announce([slowRunText(slow)]),
            onCheckpoint: (soFar) => keep({ report: sinceStart(soFar), wrong, corpus: failing }),
          });
    const isAtLimit = failedCount >= (failuresMax ?? Infinity);
    const cut = withCutSurveys(flags.fillsBudget === true ? withSeedsRun(report) : report, jobs, isAtLimit);
    const ran = {
      report: sinceStart(cut),
      exitCode: work.exitCode,
      wrong,
      remarks,
      corpus: failing,
      reusedCount,
    };
    const stage = jobs[0]?.trials;
    if (stage?.isPartial !== true || !report.isComplete || isAtLimit || ran.exitCode !== null) return ran;
    keep({ ...ran, report: { ...ran.report, stoppedBy: "signal" } });
    return { ...ran, stagedCount: stage.pairs.length, goesOn: true };
  } finally {
    work.release();
  }
}

/** The schedule of a service's searches under a time budget. Undefined leaves the choice to the campaign. */
function scheduleOf(slice: SeedRange, { jobs, budget, executor }: CampaignParts): Schedule | undefined {
  if (budget.leftMs() === Infinity || jobs.every(({ trials }) => trials === undefined)) return undefined;
  return routesFirst(jobs, slice, () => executor.slotCount * budget.leftMs());
}

/** The fraction of the search's time budget that is reserved for diagnosis once there is a finding. */
const DIAGNOSIS_SHARE = 0.2;
/**
 * The minimum fraction of the time budget that the search gets, however long preparation took. Does not apply
 * to services.
 */
const SEARCH_SHARE_MIN = 0.25;

/**
 * The time budget that remains for the search after loading, trying out the service's requests, and replaying
 * saved plans.
 */
function searchBudgetMs(
  { process }: CliContext,
  budgetMs: number | undefined,
  { budget, hasServices, begun, jobs }: CampaignParts,
): number | undefined {
  if (budgetMs === undefined) return undefined;
  const spentMs = budgetMs - budget.leftMs();
  const leftMs = Math.max(budgetMs - spentMs, hasServices ? 1 : SEARCH_SHARE_MIN * budgetMs);
  const isBetweenStages = begun !== undefined && jobs[0]?.trials?.isPartial === true;
  if (!isBetweenStages && spentMs > Math.max(LONG_MS, budgetMs / 2)) {
    printLines(process.stderr, [
      begun === undefined
        ? `--time-budget: preparing took ${span(spentMs)}, so the search gets only ${span(leftMs)}`
        : `--time-budget: the likeliest races have been tried, and the rest of the search gets ${span(leftMs)}`,
    ]);
  }
  return leftMs;
}

/**
 * Trims the seed range to the seeds that actually ran, because coverage is reported per tenth of the range.
 */
function withSeedsRun(report: CampaignReport): CampaignReport {
  const reached = report.rows.map(({ tally }) =>
    tally.behaviour.transitions.reduce((last, [, seed]) => Math.max(last, seed), tally.seedCount),
  );
  return { ...report, seeds: { ...report.seeds, last: Math.max(1, ...reached) } };
}

/** Marks a row as incomplete if some of the service's requests were left untried to save time. */
function withCutSurveys(
  report: CampaignReport,
  jobs: readonly FileJob[],
  isAtLimit: boolean,
): CampaignReport {
  const cut = jobs.filter(({ trials }) => isIncomplete(trials));
  if (cut.length === 0) return report;
  const rows = report.rows.map((row) =>
    cut.some(({ scenario, policy }) => scenario.name === row.scenario && policy === row.policy)
      ? { ...row, isComplete: false }
      : row,
  );
  return {
    ...report,
    rows,
    isComplete: false,
    stoppedBy: report.stoppedBy ?? (isAtLimit ? "failures" : "time"),
  };
}

/**
 * Measures the elapsed time from process start, because the user also waited for loading and for the
 * regression plans.
 */
function sinceStart(report: CampaignReport): CampaignReport {
  return { ...report, timings: { ...report.timings, elapsedMs: performance.now() } };
}

function nothingRun(seeds: SeedRange): CampaignReport {
  return {
    seeds,
    isComplete: true,
    stoppedBy: null,
    rows: [],
    timings: { workers: 0, elapsedMs: 0, rows: [] },
  };
}
