import { performance } from "node:perf_hooks";
import type { FileJob, RunSettings, SearchParts, SearchOptions, SearchResult } from "../run-types.ts";
import { runRegressions, runCorpus } from "./replay-saved-plans.ts";
import { createEstimator } from "./search-estimate.ts";
import type { PreparedRun } from "../prepare/prepare-run.ts";
import { span } from "../../../../campaign/report/text/units.ts";
import { type CampaignReport, type SeedResults, NOTHING_RUN } from "../../../../campaign/search/ledger.ts";
import { knownIn } from "../../../../campaign/search/document/baseline.ts";
import { printLines } from "../../../context.ts";
import { runCampaign } from "../../../../campaign/search/campaign.ts";
import { progressText, slowRunText } from "../../../progress.ts";
import { beginProgress } from "../../../interrupt.ts";

export interface SearchListeners extends Pick<SearchParts, "checkpoint"> {
  /** Saves the plans of the failures among the results of a job. */
  readonly keepFailures: (job: FileJob, results: SeedResults) => void;
  /** Prints the failures among the results of a job. */
  readonly announce: (job: FileJob, results: SeedResults) => void;
}

/**
 * After this time, a campaign announces each job's first failures when it finds them. Trials announce all,
 * from the start.
 */
const LONG_MS = 10_000;

/** Replays the regressions and the corpus, then runs the campaign, and shows their progress. */
export async function searchWithProgress(
  run: PreparedRun,
  jobs: readonly FileJob[],
  listeners: SearchListeners,
  options: SearchOptions = {},
): Promise<SearchResult> {
  const { context, flags, campaign, regressions, workers, budget } = run;
  const { earlier } = options;
  const { seeds } = flags;
  const work = beginProgress(context, "when slow");
  const replay = { workers, limitMs: flags.runLimit, signal: work.signal };
  const announced = new Set<FileJob>();
  const failuresMax = flags.failFast ? 1 : flags.maxFailures;
  let failedCount = 0;
  try {
    if (regressions.length > 0 || flags.corpus !== undefined) budget.begin("the saved plans");
    const { wrong, remarks } = earlier ?? (await runRegressions(context, regressions, replay));
    const corpus =
      earlier?.corpus ??
      (flags.corpus === undefined ? [] : await runCorpus(context, flags.corpus, replay, flags));
    budget.begin("the search");
    const timeBudgetMs = searchBudgetMs(run, options);
    const slice = run.slice ?? seeds;
    const hasSearches = jobs.some(({ trials }) => trials !== undefined);
    const estimator = hasSearches ? createEstimator(jobs, slice, workers.slotCount) : undefined;
    const report =
      jobs.length === 0
        ? { seeds, ...NOTHING_RUN }
        : await runCampaign({
            jobs,
            seeds,
            slice,
            schedule: options.scheduleOf?.(slice),
            isStrict: flags.strict,
            failuresMax,
            known: knownIn(run.baseline),
            timeBudgetMs,
            mustEnd: options.mustEnd,
            onResults(jobIndex, part) {
              const job = jobs[jobIndex] as FileJob;
              estimator?.add(job, part);
              failedCount += part.failedSeeds.length;
              const isNew = options.onResults?.(jobIndex, part, timeBudgetMs ?? 0) ?? true;
              if (!isNew || part.failedSeeds.length === 0) return;
              listeners.keepFailures(job, part);
              const isDue = job.trials !== undefined || (!announced.has(job) && performance.now() >= LONG_MS);
              if (!isDue || failuresMax === 1) return;
              announced.add(job);
              work.clear();
              listeners.announce(job, part);
            },
            runLimitMs: flags.runLimit,
            executor: workers,
            keepsWorkers: true,
            signal: work.signal,
            onProgress: (now) =>
              work.show(
                progressText(
                  now,
                  budget.leftMs(),
                  flags.fillsBudget,
                  estimator?.estimate(now.job, now.seedsDone),
                ),
              ),
            onSlowRun(slow) {
              work.clear();
              printLines(context.process.stderr, [slowRunText(slow)]);
            },
            onCheckpoint: (soFar) =>
              listeners.checkpoint({ campaign, report: sinceStart(soFar), wrong, corpus }),
          });
    return {
      campaign,
      report: sinceStart(flags.fillsBudget === true ? withSeedsRun(report) : report),
      exitCode: work.exitCode,
      isAtFailureLimit: failedCount >= (failuresMax ?? Infinity),
      wrong,
      remarks,
      corpus,
    };
  } finally {
    work.release();
  }
}

/** The minimum fraction of the time budget that the search gets, however long preparation took. */
const SEARCH_SHARE_MIN = 0.25;

/** The time budget that remains for the search after the preparation and the saved plans. */
function searchBudgetMs(
  { context, flags: { timeBudget }, budget }: RunSettings,
  { budgetMsMin, budgetWarning }: SearchOptions,
): number | undefined {
  if (timeBudget === undefined) return undefined;
  const spentMs = timeBudget - budget.leftMs();
  const leftMs = Math.max(timeBudget - spentMs, budgetMsMin ?? SEARCH_SHARE_MIN * timeBudget);
  const warning = `--time-budget: preparing took ${span(spentMs)}, so the search gets only ${span(leftMs)}`;
  if (spentMs > Math.max(LONG_MS, timeBudget / 2))
    printLines(context.process.stderr, budgetWarning?.(leftMs) ?? [warning]);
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

/**
 * Measures the elapsed time from process start, because the user also waited for loading and for the
 * regression plans.
 */
function sinceStart(report: CampaignReport): CampaignReport {
  return { ...report, timings: { ...report.timings, elapsedMs: performance.now() } };
}
