/**
 * Logs the fault-free requests that were sent to list the request pairs, and replays some later to see if the
 * results still match.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { hashOf } from "../../../engine/files/disk-cache.ts";
import { groupBy, countEach } from "../../../engine/kernel/collections.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { type Observation, isBackendCall } from "../../trials/observation.ts";
import { patternOf } from "../../trials/orders.ts";
import type { Trial } from "../../trials/send-in-order.ts";
import type { TrialRunner } from "../../trials/trial-runner.ts";

interface LoggedTrial {
  readonly before: readonly PlanOperation[];
  readonly trial: Trial;
  readonly setupSettleMs: number;
  readonly recording: TrialRunner["recording"];
  /** Whether the programs were restarted since the previous log entry. */
  readonly restarts: boolean;
  readonly shown: string;
  readonly waits: readonly string[];
}

export interface SurveyLog {
  /** The setup steps in order: a request, or an idle time in milliseconds. */
  readonly setup: (PlanOperation | number)[];
  readonly trials: (LoggedTrial & { readonly refusals: ReadonlyMap<string, number> })[];
}

/** Patches the runner so that its setup steps and the requests that it observes are appended to the log. */
export function logSurvey(runner: TrialRunner, { setup, trials }: SurveyLog): void {
  const keep = runner.keep.bind(runner);
  const idle = runner.idle.bind(runner);
  const observe = runner.observe.bind(runner);
  let isInSetup = true;
  let { restartCount } = runner;
  runner.keep = (request) => (setup.push(request), keep(request));
  runner.idle = (ms) => (isInSetup && setup.push(ms), idle(ms));
  runner.observe = async (trial) => {
    isInSetup = false;
    const seen = await observe(trial);
    const { before, setupSettleMs, recording, requester } = runner;
    const [restarts, shown] = [
      runner.restartCount !== restartCount,
      shownBy(trial, seen, runner.site.calls.all),
    ];
    const refusals = new Map(requester.refusals);
    trials.push({ before, trial, setupSettleMs, recording, restarts, shown, waits: waitsIn(seen), refusals });
    ({ restartCount } = runner);
    return seen;
  };
}

/**
 * Replays the log entries that use these operations, and returns whether the results match. False if an
 * operation has no entry.
 */
export async function showsTheSame(
  runner: TrialRunner,
  { setup, trials }: SurveyLog,
  operations: ReadonlySet<string>,
): Promise<boolean> {
  const sentIn = ({ before, trial }: LoggedTrial): string[] =>
    [...before, ...trial.requests, ...trial.reads].map(({ f }) => f);
  const logged = new Set(trials.flatMap(sentIn));
  if ([...operations].some((f) => !logged.has(f))) return false;
  for (const step of setup) await (typeof step === "number" ? runner.idle(step) : runner.keep(step));
  let wasSent = false;
  let hasSentSinceStart = false;
  for (const each of trials) {
    const { before, trial, refusals } = each;
    if (each.restarts && hasSentSinceStart) runner.requireRestart();
    hasSentSinceStart &&= !each.restarts;
    // After replaying an entry, also replay the read-only entries that follow, since they reveal state that
    // it left in memory.
    wasSent = (wasSent && trial.requests.length === 0) || sentIn(each).some((f) => operations.has(f));
    if (!wasSent) continue;
    hasSentSinceStart = true;
    runner.setupSettleMs = each.setupSettleMs;
    runner.recording = each.recording;
    runner.requester.refusals.clear();
    for (const [f, status] of refusals) runner.requester.refusals.set(f, status);
    await runner.enter(before);
    let seen = await runner.observe(trial);
    if (shownBy(trial, seen, runner.site.calls.all) !== each.shown) return false;
    // Retry once, since the extra wait may just be a pool opening a connection.
    if (waitsMore(seen, each)) seen = await runner.observe(trial);
    if (waitsMore(seen, each)) return false;
  }
  return true;
}

const waitsIn = ({ waits = [] }: Observation): string[] => waits.map(({ kind }) => kind);

/**
 * Whether any kind of asynchronous wait occurs more often than logged. Fewer waits cannot create a new race,
 * so are fine.
 */
function waitsMore(seen: Observation, { waits }: LoggedTrial): boolean {
  const before = countEach(waits);
  return [...countEach(waitsIn(seen))].some(([kind, count]) => count > (before.get(kind) ?? 0));
}

/**
 * Repeats of a background call are counted only up to this limit, because the number of polls and heartbeats
 * varies.
 */
const LATE_REPEATS_MAX = 2;

/**
 * Hashes the observed responses, calls and effects. Ids, times and order are left out, since they depend on
 * earlier requests.
 */
function shownBy({ requests, settleMs }: Trial, seen: Observation, all: readonly LiveCall[]): string {
  const { answers, reads, calls, effects, crash } = seen;
  const kindsOf = (some: readonly LiveCall[]): string[] =>
    some
      .filter(isBackendCall)
      .map(({ request: { kind, access }, transaction, answer }) =>
        patternOf(JSON.stringify([kind, access, transaction !== null, answer?.isError])),
      )
      .sort();
  const late = settleMs > 0 && calls[0] !== undefined ? all.slice(all.lastIndexOf(calls[0])) : [];
  const shown = [
    [...answers, ...reads].map((answer) => [answer?.status, answer?.isAccepted]),
    kindsOf(calls),
    [...groupBy(kindsOf(late), (kind) => kind).values()].map((same) => same.slice(0, LATE_REPEATS_MAX)),
    effects.map(({ table, count, isTemporary }) => JSON.stringify([table, count, isTemporary])).sort(),
    crash !== null,
    requests.length === 0 &&
      JSON.stringify(
        reads.map(({ body }) => body),
        withoutIds,
      ),
  ];
  return hashOf(JSON.stringify(shown));
}

/** Larger numbers are treated as ids, not counts, and are clamped. Database sequences start at 100,000. */
const COUNT_MAX = 1000;

function withoutIds(_field: string, value: unknown): unknown {
  if (typeof value === "number") return Math.min(value, COUNT_MAX);
  return typeof value === "string" ? patternOf(value) : value;
}
