/** The main thread's side of `prepare-task.ts`. */
import { counted, span } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { RUN_LIMIT_MS } from "../../campaign/search/campaign.ts";
import type { WorkerPool } from "../../campaign/search/worker-pool.ts";
import type { TrialScenario } from "../../engine/contract/trials.ts";
import { watchForFullDisk } from "../../engine/files/full-disk.ts";
import { DISTURBED_EVERY } from "../../engine/plan/startup.ts";
import { startRunLimit } from "../../engine/threads/run-limit.ts";
import { trustedEntries } from "../../services/nodejs/files/cached-result.ts";
import { type CliContext, printLines } from "../context.ts";
import { UsageError } from "../usage-error.ts";
import type { Prepared, PrepareTask } from "./prepare-task.ts";

export interface PreparationLimits {
  /** In milliseconds, as the flags give them. */
  readonly timeBudget?: number | undefined;
  readonly runLimit?: number | undefined;
}

export interface Preparer {
  /** Sets up the backends, and runs a generated workload without faults. @throws UsageError */
  load(file: string): Promise<void>;
  /** Finds out whether runs begin after the first start, and says so. */
  start(subject: string): Promise<void>;
  /** @returns why it was given up, or null */
  survey(subject: string, scenarios: readonly TrialScenario[], mayGiveUp: boolean): Promise<string | null>;
}

/** The search for races and partial failures finds most, so even a short budget waits this long for its survey. */
const SURVEY_MS_MIN = 20_000;
/** Two first starts, a second one, and the loading of code. */
const STARTS_PER_LIMIT = 4;
const NOTICE_MS_MIN = 10_000;

export function createPreparer(
  { process: { stderr } }: CliContext,
  workers: WorkerPool,
  { timeBudget = Infinity, runLimit = RUN_LIMIT_MS }: PreparationLimits,
): Preparer {
  const startedMs = performance.now();
  const spentMs = (): number => performance.now() - startedMs;
  let hasWarned = timeBudget === Infinity;

  /** After an error, whoever needs the result does the work again, and reports it. */
  async function perform(task: PrepareTask, signal?: AbortSignal): Promise<Prepared | undefined> {
    const pool = workers as unknown as WorkerPool<PrepareTask, Prepared>;
    const requireRoom = watchForFullDisk();
    const prepared = await pool.perform(task, signal).catch(() => undefined);
    requireRoom();
    for (const id of prepared?.entries ?? []) trustedEntries.add(id);
    return prepared;
  }

  /** Without these steps nothing can run. */
  async function required(task: PrepareTask, signal?: AbortSignal): Promise<Prepared | undefined> {
    const warn = (): void => {
      hasWarned = true;
      printLines(stderr, [
        `--time-budget: after ${span(spentMs())}, the service is still being set up and tried without faults. That cannot be cut short, and later commands reuse it`,
      ]);
    };
    const delayMs = Math.min(2 ** 30, Math.max(NOTICE_MS_MIN, timeBudget / 2) - spentMs());
    const timer = hasWarned ? undefined : setTimeout(warn, Math.max(0, delayMs));
    return perform(task, signal).finally(() => clearTimeout(timer));
  }

  return {
    async load(file) {
      const problem = (await required({ kind: "prepare", step: "load", file }))?.problem;
      if (problem !== undefined) throw new UsageError(problem);
    },
    async start(subject) {
      const limit = startRunLimit(STARTS_PER_LIMIT * runLimit);
      const prepared = await required({ kind: "prepare", step: "start", subject }, limit.signal).finally(
        limit.clear,
      );
      const { firstStart: found, firstStartError: error } = prepared ?? {};
      if (error !== undefined)
        printLines(stderr, [
          visible(
            `${subject}: every run begins with empty databases, since measuring its first start failed: ${error.split("\n")[0]}`,
          ),
        ]);
      if (!found) return;
      printLines(stderr, [
        visible(
          `${subject}: its first start makes ${counted(found.savedCalls, "call")} more than later ones, so runs begin from what it stores; multiples of ${DISTURBED_EVERY} among the seeds begin with empty databases`,
        ),
      ]);
    },
    async survey(subject, scenarios, mayGiveUp) {
      const limitMs = mayGiveUp ? Math.max(SURVEY_MS_MIN, timeBudget - spentMs()) : Infinity;
      const prepared = await perform({ kind: "prepare", step: "survey", subject, scenarios, limitMs });
      return prepared?.isCut === true
        ? `the survey of its requests had not ended after ${span(limitMs)}. Give a larger --time-budget once: later commands reuse the survey`
        : null;
    },
  };
}
