/** Sends the tasks of `prepare-task.ts` from the main thread to a worker. */
import { counted, span } from "../../../campaign/report/text/units.ts";
import { RUN_LIMIT_MS } from "../../../campaign/search/campaign.ts";
import type { WorkerPool } from "../../../campaign/search/worker-pool.ts";
import type { TrialScenario } from "../../../campaign/trials/trials.ts";
import type { FailedSurvey } from "../../trials/trial-catalog.ts";
import { watchForFullDisk } from "../../../engine/files/full-disk.ts";
import { startRunLimit } from "../../../engine/threads/run-limit.ts";
import { trustedEntries } from "../../nodejs/files/cached-result.ts";
import type { CliContext } from "../../../cli/context.ts";
import { printNote } from "../../../cli/notes.ts";
import { createStatusLine, showWhile } from "../../../cli/status-line.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import type { Prepared, PrepareTask } from "./prepare-task.ts";
import type { SurveyTask } from "./survey-in-stages.ts";
import { startBudget, type TimeBudget } from "../../../cli/commands/run/search/time-budget.ts";

export interface PreparationFlags {
  readonly runLimit?: number | undefined;
  readonly changed?: boolean;
}

export interface SurveyLimits extends Pick<SurveyTask, "stagesDone"> {
  /**
   * Whether other scenarios run afterwards. If so, the initial survey that tries each of the service's
   * requests gets only part of the time budget, or is abandoned.
   */
  readonly isBesideOthers: boolean;
  /**
   * Whether the initial survey of the service's requests may skip some of them to finish in time. Skipping
   * changes the numbering of the request pairs that are tested for races.
   */
  readonly mayCut: boolean;
}

/**
 * Prepares a system of services for a campaign. Each method throws a UsageError if the time budget runs out.
 */
export interface Preparer {
  /** Sets up the backends, and runs a generated workload without faults. @throws UsageError */
  load(file: string): Promise<void>;
  /**
   * Decides whether runs can start from the data that the service's first start stored, and tells the user if
   * so.
   */
  start(subject: string): Promise<void>;
  hasLeader(subject: string): Promise<boolean>;
  survey(
    subject: string,
    scenarios: readonly TrialScenario[],
    limits: SurveyLimits,
    signal?: AbortSignal,
  ): Promise<Pick<Prepared, "unchanged" | "stage"> & { readonly failed?: FailedSurvey }>;
}

/**
 * The fraction of the remaining time budget for the initial survey that tries each of the service's requests,
 * when other scenarios follow.
 */
const SURVEY_SHARE = 0.75;
/**
 * The time allowed for measuring a service's first start, as a multiple of the time limit of one run. It
 * covers two fresh starts, one restart, and loading the code.
 */
const STARTS_PER_LIMIT = 4;

const STEPS: Readonly<Record<PrepareTask["step"], string>> = {
  load: "loading the service, setting up its databases, and running it without faults",
  start: "measuring the first start of the service",
  leader: "looking for a leader among the replicas",
  survey: "trying each request, to learn what it reads and writes",
};

export function createPreparer(
  { process: { stderr } }: CliContext,
  workers: WorkerPool,
  { runLimit = RUN_LIMIT_MS, changed: tracksCode = false }: PreparationFlags,
  budget: TimeBudget = startBudget(),
): Preparer {
  const status = createStatusLine(stderr, "rarely");

  /**
   * Runs a task in the worker. Returns undefined if it fails: the code that needs the result then repeats it,
   * and reports the error.
   */
  async function perform(task: PrepareTask, signal?: AbortSignal): Promise<Prepared | undefined> {
    budget.begin(STEPS[task.step]);
    const pool = workers as unknown as WorkerPool<PrepareTask, Prepared>;
    const requireDiskSpace = watchForFullDisk();
    const timeUp = budget.signal();
    const signals = [signal, timeUp].filter((each) => each !== undefined);
    const work = pool.perform(task, AbortSignal.any(signals)).catch(() => undefined);
    const prepared = await showWhile(status, `Preparing: ${STEPS[task.step]}`, work);
    requireDiskSpace();
    if (prepared === undefined && timeUp?.aborted === true) throw new UsageError(budget.usedUpLines());
    if (prepared && prepared.isCut !== true && prepared.isTemporary !== true) budget.noteKept();
    for (const id of prepared?.entries ?? []) trustedEntries.add(id);
    return prepared;
  }

  return {
    async load(file) {
      const problem = (await perform({ kind: "prepare", step: "load", file }))?.problem;
      if (problem !== undefined) throw new UsageError(problem);
    },
    async hasLeader(subject) {
      const limit = startRunLimit(runLimit);
      const task = { kind: "prepare", step: "leader", subject } as const;
      return (await perform(task, limit.signal).finally(limit.clear))?.hasLeader === true;
    },
    async start(subject) {
      const limit = startRunLimit(STARTS_PER_LIMIT * runLimit);
      const task = { kind: "prepare", step: "start", subject, tracksCode } as const;
      const prepared = await perform(task, limit.signal).finally(limit.clear);
      const { firstStart: found, firstStartError: error } = prepared ?? {};
      if (error !== undefined)
        printNote(
          stderr,
          `${subject}: every run begins with empty databases, since measuring its first start failed: ${error.split("\n")[0]}`,
        );
      if (!found) return;
      printNote(
        stderr,
        `${subject}: its first start makes ${counted(found.savedCalls, "call")} more than later ones, so runs begin with the data that it stores; seeds that are multiples of ${found.disturbedEvery} begin with empty databases`,
      );
    },
    async survey(subject, scenarios, { isBesideOthers, ...limits }, signal) {
      const limitMs = (isBesideOthers ? SURVEY_SHARE : 1) * budget.leftMs();
      const task = { kind: "prepare", step: "survey", subject, scenarios, limitMs, tracksCode } as const;
      const prepared = await perform({ ...task, ...limits }, signal);
      signal?.throwIfAborted();
      if (prepared?.isCut !== true) return prepared ?? {};
      if (!isBesideOthers) throw new UsageError(budget.usedUpLines());
      const failure = `its requests had not all been tried after ${span(Math.max(0, limitMs))}. Give a larger --time-budget once: later commands reuse the result`;
      return { failed: { failure } };
    },
  };
}
