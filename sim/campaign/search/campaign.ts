import { performance } from "node:perf_hooks";
import { watchForFullDisk } from "../../engine/files/full-disk.ts";
import { countSeeds, type Job, type SeedRange, SEEDS_MAX } from "../../engine/registry/job.ts";
import { pushTo } from "../../engine/kernel/collections.ts";
import { type Batch, batchesOf, without, stagedCountOf } from "./batches.ts";
import { guidedSeed } from "./guided/guide.ts";
import type { Executor } from "./executor.ts";
import {
  type CampaignEnd,
  type CampaignReport,
  createLedger,
  type Ledger,
  type SeedResults,
  type StoppedBy,
} from "./ledger.ts";
import { monotonicProgress } from "./monotonic-progress.ts";
import { hasFailed } from "./batch-task.ts";
import { type Schedule, shareBudget } from "./schedule.ts";
import { tallyError } from "./tally.ts";
import { createQueue, type Queue } from "./queue.ts";
import { createWatchdog, type SlowRun, type Watchdog } from "./watchdog.ts";
import { scenarioOperationCount } from "../../engine/plan/arrivals.ts";
import { partlyDone } from "../../engine/threads/control.ts";
import { TIMER_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";

export interface CampaignOptions {
  readonly jobs: readonly Job[];
  readonly seeds: SeedRange;
  /** The seeds of this shard, if the campaign is split across machines. Default: all seeds. */
  readonly slice?: SeedRange | undefined;
  /**
   * Chooses the batches. By default the jobs run one after the other, or share the time if there is a budget.
   */
  readonly schedule?: Schedule | undefined;
  /** The results of these jobs from earlier seeds, which are included in the report and the progress. */
  readonly earlier?: Pick<CampaignReport, "rows" | "timings"> | undefined;
  /** Whether every violation is a failure, even if the policy does not guarantee the invariant. */
  readonly isStrict?: boolean | undefined;
  /**
   * Ends the campaign after this many failed seeds. They are counted in job and seed order, or in order of
   * arrival if the jobs share the time.
   */
  readonly failuresMax?: number | undefined;
  /**
   * Identifies the failures that the baseline report already has. They do not count towards `failuresMax`.
   */
  readonly known?: ReadonlySet<string> | undefined;
  /**
   * Ends the campaign after this much wall-clock time, shared by all jobs, but only once at least one run has
   * finished.
   */
  readonly timeBudgetMs?: number | undefined;
  /**
   * Polled a few times a second. Returning true ends the campaign like the time budget does, even if no run
   * has finished.
   */
  readonly mustEnd?: (() => boolean) | undefined;
  /**
   * Ends a run after this much CPU time, or ten times as much real time, and counts it as an error. Default:
   * 60 s.
   */
  readonly runLimitMs?: number | undefined;
  /** How often each worker reports its results, in wall-clock time. Default: 2 s. */
  readonly batchMs?: number | undefined;
  /** The running workers, which the campaign closes when it ends. */
  readonly executor: Executor;
  /**
   * Leaves the workers running if they are idle at the end, so that later tasks reuse their loaded and
   * optimized code.
   */
  readonly keepsWorkers?: boolean | undefined;
  /** Ends the campaign early, with the results so far. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: CampaignProgress) => void) | undefined;
  /** Called when a run is predicted to exceed its time limit, at most once per batch. */
  readonly onSlowRun?: ((run: SlowRun) => void) | undefined;
  /** The real time until the next checkpoint. Default: 10 s. */
  readonly checkpointMs?: (() => number) | undefined;
  /** Called at each checkpoint with the results so far, in case the process is killed. */
  readonly onCheckpoint?: ((report: CampaignReport) => void) | undefined;
  readonly onResults?: ((jobIndex: number, results: SeedResults) => void) | undefined;
}

export interface CampaignProgress {
  readonly seedsDone: number;
  readonly seedsTotal: number;
  /**
   * The progress of unfinished runs, as the sum of the fractions of their virtual time that they have
   * completed.
   */
  readonly seedsPartlyDone?: number;
  /** The seeds with an unexpected violation or an error. */
  readonly failedSeeds: number;
  readonly elapsedMs: number;
  readonly job: Job;
}

const PROGRESS_EVERY_MS = 100;
const CHECKPOINT_EVERY_MS = 10_000;
export const RUN_LIMIT_MS = 60_000;
const RUN_LIMIT_MS_PER_OPERATION = 5;

/** The default CPU time limit grows with a run, so that only a run that hangs reaches it. */
export function defaultRunLimitMs(operationCount: number): number {
  return Math.max(RUN_LIMIT_MS, RUN_LIMIT_MS_PER_OPERATION * operationCount);
}

/**
 * How often workers report results. It is much shorter than the checkpoint interval, so a killed process
 * loses little.
 */
const BATCH_MS = 2000;
/** How long a stopped campaign waits for its workers, which check for a stop about every 10 ms. */
const STOP_TIMEOUT_MS = 3000;

/** Runs every job with every seed. @throws FullDiskError */
export async function runCampaign(options: CampaignOptions): Promise<CampaignReport> {
  const { seeds, slice = seeds, executor } = options;
  if (!(countSeeds(slice) >= 1 && countSeeds(seeds) <= SEEDS_MAX)) {
    throw new RangeError(`a campaign has 1 to ${SEEDS_MAX} seeds, not ${countSeeds(seeds)}`);
  }
  const campaign = new RunningCampaign(options);
  const { ledger, stopper } = campaign;
  campaign.start();
  let areIdle = false;
  try {
    const slots = Array.from({ length: executor.slotCount }, (_, slot) => campaign.runSlot(slot));
    const haveEnded = await Promise.race([Promise.all(slots).then(() => true), stopper.isOverdue]);
    if (ledger.cut !== null && stopper.reason === "failures") await campaign.finishAtCut(ledger.cut);
    areIdle = haveEnded === true;
  } finally {
    campaign.close();
    if (!areIdle || options.keepsWorkers !== true) await executor.close();
  }
  return campaign.report(stopper.reason);
}

/**
 * The state of a campaign while it runs: hands batches to the workers, collects their results, and decides
 * when to stop.
 */
class RunningCampaign {
  readonly ledger: Ledger;
  readonly stopper: Stopper;
  private readonly options: CampaignOptions;
  private readonly executor: Executor;
  private readonly startedMs = performance.now();
  /** Divides the time among the jobs, or is null if they run one after the other. */
  private readonly schedule: Schedule | null;
  private readonly queue: Queue;
  private readonly watchdog: Watchdog;
  /** The number of seeds that `options.earlier` already contains. */
  private readonly earlierSeedCount: number;
  private readonly monotonic = monotonicProgress();
  /**
   * Throws if the disk has filled up, because results from that period say nothing about the system under
   * test.
   */
  private readonly requireDiskSpace = watchForFullDisk();
  private readonly onAbort = (): void => this.stopper.stop("signal");
  /** The bugs that the stages of each search have confirmed. */
  private readonly confirmed = new Map<number, string[]>();
  private failedSeedCount = 0;
  private isTimeUp = false;
  private budgetTimer: NodeJS.Timeout | undefined;
  private progressTimer: NodeJS.Timeout | undefined;
  private checkpointTimer: NodeJS.Timeout | undefined;

  constructor(options: CampaignOptions) {
    const { jobs, seeds, slice = seeds, executor, failuresMax = null, timeBudgetMs, earlier } = options;
    const { control, slotCount } = executor;
    this.options = options;
    this.executor = executor;
    this.schedule =
      options.schedule ??
      (timeBudgetMs === undefined
        ? null
        : shareBudget(jobs, slice, () => slotCount * (timeBudgetMs - performance.now() + this.startedMs)));
    this.ledger = createLedger({
      jobs,
      seeds: slice,
      earlier,
      failuresMax: this.schedule === null ? failuresMax : null,
    });
    this.earlierSeedCount = this.ledger.seedsDone;
    const batches = this.schedule ?? batchesOf(jobs, slice, slotCount);
    this.queue = createQueue({ batches, jobs, seeds: slice, ledger: this.ledger });
    this.watchdog = createWatchdog(
      control,
      slotCount,
      options.runLimitMs ?? (({ scenario }) => defaultRunLimitMs(scenarioOperationCount(scenario))),
    );
    this.stopper = new Stopper(() => {
      this.queue.close();
      control.requestStop();
    });
  }

  /**
   * Starts listening for the abort signal, and starts the timers for the time budget, progress and
   * checkpoints.
   */
  start(): void {
    const { signal, timeBudgetMs } = this.options;
    if (signal?.aborted === true) this.onAbort();
    else signal?.addEventListener("abort", this.onAbort, { once: true });
    if (timeBudgetMs !== undefined)
      this.budgetTimer = setTimeout(() => this.onTimeUp(), Math.min(timeBudgetMs, TIMER_MS_MAX));
    this.progressTimer = setInterval(() => this.poll(), PROGRESS_EVERY_MS);
    this.scheduleCheckpoint();
  }

  close(): void {
    this.queue.close();
    clearTimeout(this.budgetTimer);
    clearInterval(this.progressTimer);
    clearTimeout(this.checkpointTimer);
    this.options.signal?.removeEventListener("abort", this.onAbort);
  }

  report(stoppedBy: StoppedBy | null): CampaignReport {
    const { isComplete } = this.ledger;
    return {
      seeds: this.options.seeds,
      isComplete,
      stoppedBy: isComplete ? null : stoppedBy,
      rows: this.ledger.rows(),
      timings: {
        workers: this.executor.workerCount,
        elapsedMs: performance.now() - this.startedMs,
        busyMs: this.ledger.busyMs(),
      },
    };
  }

  /** Keeps one worker busy until no batches are left. */
  async runSlot(slot: number): Promise<void> {
    const { queue, ledger } = this;
    for (let batch = await queue.take(); batch !== undefined; batch = await queue.take()) {
      ledger.begin(batch.jobIndex);
      const parts = await this.runBatch(slot, batch, queue).finally(this.requireDiskSpace);
      for (const part of parts) this.addResults(batch.jobIndex, part);
      queue.noteResults();
      if (ledger.cut !== null) this.stopper.stop("failures");
    }
  }

  /**
   * Ends the results exactly at the seed that reached the failure limit. A batch that ran past that seed is
   * discarded, and its earlier seeds are run again.
   */
  async finishAtCut(cut: CampaignEnd): Promise<void> {
    this.executor.control.resume();
    const missing = this.ledger.cutOff(cut);
    const again = missing === null ? [] : [{ jobIndex: cut.jobIndex, seeds: missing }];
    const putBack = (batches: readonly Batch[]) => again.push(...batches);
    const reopened = { ...this.queue, isClosed: false, putBack };
    for (let batch = again.pop(); batch !== undefined; batch = again.pop()) {
      const parts = await this.runBatch(0, batch, reopened);
      for (const part of parts) this.ledger.add(cut.jobIndex, part);
    }
  }

  /**
   * Runs a batch as far as it gets in its time, and returns the rest to the queue. If the worker died, the
   * seed that it was running gets an error, and the other seeds go back to the queue.
   */
  private async runBatch(slot: number, batch: Batch, queue: Queue): Promise<readonly SeedResults[]> {
    const { executor, watchdog } = this;
    const { jobs, seeds: campaign, known, isStrict = false, failuresMax = null } = this.options;
    const job = jobs[batch.jobIndex] as Job;
    const { first, last } = batch.seeds;
    const generations = queue.generationsOf(batch);
    try {
      const task = {
        job,
        seeds: batch.seeds,
        generations,
        campaign,
        isLaterJob: job !== jobs.find(({ policy, trials }) => policy === job.policy && trials === undefined),
        slot,
        isStrict,
        known,
        confirmed: first > stagedCountOf(job) ? this.confirmed.get(batch.jobIndex)?.toSorted() : undefined,
        failsFast: failuresMax === 1,
        mayEndEarly: failuresMax !== null || this.options.timeBudgetMs !== undefined,
        budgetMs: this.options.batchMs ?? BATCH_MS,
      };
      const result = await executor.execute(task, watchdog.watch(slot, job));
      if (result.tally.seedCount === 0) return [];
      const next = first + result.tally.seedCount;
      if (next <= last) queue.putBack([{ ...batch, seeds: { first: next, last } }]);
      return [{ ...result, seeds: { first, last: next - 1 } }];
    } catch (error) {
      if (queue.isClosed) return [];
      const died = executor.control.progress(slot);
      if (died === null) throw error;
      executor.control.clear(slot);
      const { seed: place } = died;
      const seed = generations === undefined ? place : guidedSeed(place, generations);
      const message = error instanceof Error ? error.message : String(error);
      const tooLong = watchdog.reasonOf(slot);
      const tally =
        tooLong === null
          ? tallyError(seed, "WorkerDied", `the worker died: ${message}`)
          : tallyError(seed, "RunTooLong", `${tooLong.summary}: ${tooLong.advice}`, tooLong.summary);
      queue.putBack(without(batch, place));
      const failedSeeds = hasFailed({ job, known }, tally, () => false) ? [place] : [];
      return [{ seeds: { first: place, last: place }, tally, busyMs: 0, failedSeeds }];
    }
  }

  private addResults(jobIndex: number, results: SeedResults): void {
    this.ledger.add(jobIndex, results);
    this.schedule?.add(jobIndex, results);
    for (const cause of results.confirmed ?? []) pushTo(this.confirmed, jobIndex, cause);
    this.options.onResults?.(jobIndex, results);
    this.failedSeedCount += results.failedSeeds.length;
    if (this.schedule !== null && this.failedSeedCount >= (this.options.failuresMax ?? Infinity))
      this.stopper.stop("failures");
  }

  /** Includes the seeds that workers have finished but not yet reported. */
  private seedsDone(): number {
    const running = this.executor.control.allProgress();
    return running.reduce((total, { doneCount }) => total + doneCount, this.ledger.seedsDone);
  }

  private onTimeUp(): void {
    this.isTimeUp = true;
    this.stopIfTimeUp();
  }

  /** Waits for at least one run, because a campaign without any would pass without having tested anything. */
  private stopIfTimeUp(): void {
    if (this.isTimeUp && this.seedsDone() > this.earlierSeedCount) this.stopper.stop("time");
  }

  /** Checks the time limits, and reports the progress. */
  private poll(): void {
    const { options } = this;
    const { jobs, seeds, slice = seeds } = options;
    const { control, slotCount } = this.executor;
    this.stopIfTimeUp();
    if (options.mustEnd?.() === true) this.stopper.stop("time");
    for (const slow of this.watchdog.look()) options.onSlowRun?.(slow);
    const running = control.allProgress();
    options.onProgress?.({
      ...this.monotonic({ seedsDone: this.seedsDone(), seedsPartlyDone: partlyDone(control, slotCount) }),
      seedsTotal: jobs.reduce((sum, job) => sum + countSeeds(job.seeds ?? slice), 0),
      failedSeeds: running.reduce((total, { failedCount }) => total + failedCount, this.failedSeedCount),
      elapsedMs: performance.now() - this.startedMs,
      job: jobs[this.queue.latestJobIndex] as Job,
    });
  }

  private scheduleCheckpoint(): void {
    this.checkpointTimer = setTimeout(() => {
      this.scheduleCheckpoint();
      // A checkpoint only becomes the final report if the process is killed, so mark it as stopped by a
      // signal.
      this.options.onCheckpoint?.(this.report("signal"));
    }, this.options.checkpointMs?.() ?? CHECKPOINT_EVERY_MS);
  }
}

class Stopper {
  reason: StoppedBy | null = null;
  private endWait: () => void = () => {};
  /**
   * Resolves `STOP_TIMEOUT_MS` after the campaign was stopped. It limits the wait for workers that are too
   * busy to notice the stop.
   */
  readonly isOverdue = new Promise<void>((resolve) => (this.endWait = resolve));
  private readonly onStop: () => void;

  constructor(onStop: () => void) {
    this.onStop = onStop;
  }

  /** Stops the campaign. Only the first call's reason is recorded. */
  stop(reason: StoppedBy): void {
    if (this.reason !== null) return;
    this.reason = reason;
    this.onStop();
    setTimeout(this.endWait, STOP_TIMEOUT_MS).unref();
  }
}
