/** Judges a request that has met a fault. It fails only on what a client can observe or a retry cannot repair, and warns of the rest. */
import type { TrialPair } from "../../../engine/contract/trials.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { type Answer, answersOf, hasFailed, hasHung, type Observation } from "../observation.ts";
import { endsProcess, type Fault } from "./points.ts";
import { changesNumber, type Left, type EffectDiff, wordsIn } from "./effect-diff.ts";
import { OTHER_ROUTE_HEADER } from "../../backends/store-access.ts";

/** A trial at one moment, compared with its controls. */
export interface Stage {
  readonly seen: Observation;
  readonly diff: EffectDiff;
}

export interface Attempt {
  /** Null for a request that comes twice, or too early, without any fault. */
  readonly fault: Fault | null;
  readonly hit: LiveCall | null;
  readonly hitsProvider: boolean;
  readonly identity: TrialPair["identity"];
  readonly isAcknowledged: boolean;
  /** Whether a read that works without the fault fails. */
  readonly isUnreadable: boolean;
  /** Whether any read shows the whole effect. */
  readonly isObservable: boolean;
  readonly first: Stage;
  readonly retry: Stage | null;
  /** How long the system had to settle. */
  readonly waitedMs: number;
}

export interface Verdict {
  readonly kind:
    | "crash"
    | "hang"
    | "unreadable"
    | "stale"
    | "unseen"
    | "early-job"
    | "lost"
    | "incomplete"
    | "twice"
    | "stuck"
    | "half-done"
    | "repaired"
    | "wrong-order";
  readonly isFailure: boolean;
  /** The moment that shows it. */
  readonly stage: Stage;
  /** It is a warning if the service does without what is missing, when the call for that fails. */
  readonly mayBeOptional?: boolean;
}

/** The next login brings a token, and nobody waits for the others. */
const REPLACEABLE = /\b(?:token|session|notification|audit|log)s?\b/;

const isCritical = (rows: readonly Left[]): boolean => rows.some((row) => row.isCritical);
export const hasAllTables = ({ missing, extra }: EffectDiff): boolean =>
  missing.every((row) => extra.some(({ table }) => table === row.table));
export const lastAnswerOf = ({ seen }: Stage): Answer => answersOf(seen).at(-1) as Answer;
/** Such as a session that a restart has ended. */
export const isTurnedAway = ({ status }: Answer): boolean => [401, 403, 429].includes(status);

/** A request that only a fault brings about, and that a stand-in has refused, or has answered without knowing. */
export function missingRouteIn({ calls }: Observation): string | undefined {
  const isUnknown = ({ request, answer }: LiveCall): boolean =>
    answer?.status === "404"
      ? answer.summary.includes("there is no route")
      : answer?.headers?.[OTHER_ROUTE_HEADER] !== undefined && request.access?.writes.length === 0;
  const call = calls.find(isUnknown);
  return call && `${call.request.kind} to ${call.to}`;
}

/** Null if all has held. */
export function judge(attempt: Attempt): Verdict | null {
  const { first, retry, isAcknowledged, isUnreadable } = attempt;
  const last = retry ?? first;
  if (last.seen.crash !== null) return { kind: "crash", isFailure: true, stage: last };
  if (answersOf(last.seen).some(hasHung)) return { kind: "hang", isFailure: true, stage: last };
  if (first.diff.extent === "more") return twice(attempt, first);
  const verdict =
    isAcknowledged && retry === null ? judgeAcknowledged(attempt, first) : judgeRetried(attempt);
  return isUnreadable && verdict?.isFailure !== true
    ? { kind: "unreadable", isFailure: true, stage: first }
    : verdict;
}

/** After a fault, a mail or a notification can only be sent at least once or at most once. */
function twice({ fault, isObservable, identity }: Attempt, stage: Stage): Verdict {
  const { doubled, unlikeAll } = stage.diff;
  const isAvoidable = fault === null || fault === "webhook-twice";
  const stored = doubled.filter(({ isOutside }) => !isOutside);
  const isFailure =
    isCritical(doubled) ||
    (isAvoidable && stored.length < doubled.length) ||
    (stored.some(({ before }) => before !== null) && (!isObservable || stored.length > 1)) ||
    (stored.length > 0 && (unlikeAll !== null || (!isObservable && identity === "key")));
  return { kind: "twice", isFailure, stage };
}

function judgeAcknowledged({ fault, hitsProvider }: Attempt, stage: Stage): Verdict | null {
  const { extent, missing, extra, rows, unlikeAll } = stage.diff;
  if (extent === "all") return unlikeAll === null ? null : { kind: "stale", isFailure: false, stage };
  if (extent === "recorded") {
    const isChargedAnyway =
      hitsProvider && fault !== null && !endsProcess(fault) && isChargedInVain(stage, fault);
    return isChargedAnyway || (isCritical(missing) && lacksCompensation(stage.diff))
      ? { kind: "half-done", isFailure: true, stage }
      : null;
  }
  if (rows.length === 0) return { kind: "lost", isFailure: true, stage };
  // It has stored what it could without the provider, such as a link without its preview.
  const isDegraded =
    hitsProvider &&
    fault !== null &&
    !endsProcess(fault) &&
    extra.length > 0 &&
    !isCritical(rows) &&
    missing.every(({ table, isOutside }) => isOutside || extra.some((row) => row.table === table));
  const isStored = [...missing, ...extra].some(({ isOutside }) => !isOutside);
  const isFailure = !isDegraded && ((isStored && unlikeAll !== null) || isCritical(missing));
  return { kind: "incomplete", isFailure, stage };
}

/** The request has failed, and a stock or a balance stays as if it had not. */
function lacksCompensation({ rows, extra, unlikeNone }: EffectDiff): boolean {
  return unlikeNone !== null && rows.some((row) => changesNumber(row) && !extra.includes(row));
}

/** The service took a call for failed that the provider has carried out. */
function isChargedInVain({ diff, seen }: Stage, fault: Fault): boolean {
  const isDone = fault === "lost-answer" || fault === "slow";
  const unanswered = new Set(seen.calls.filter(({ end }) => end?.fate !== "answered").map(({ to }) => to));
  const critical = new Set(diff.rows.filter((row) => row.isCritical).map(({ table }) => table));
  return isDone && seen.effects.some(({ machine, table }) => critical.has(table) && unanswered.has(machine));
}

function judgeRetried(attempt: Attempt): Verdict | null {
  const { first, retry, identity, hitsProvider, fault } = attempt;
  const { extent, rows, unlikeAll, unlikeNone } = first.diff;
  if (retry === null) return null;
  const answer = lastAnswerOf(retry);
  const after = retry.diff;
  const isVisible = unlikeAll !== null && unlikeNone !== null;
  if (after.extent === "all") {
    const isNoted = extent !== "partial" || identity !== undefined || lastAnswerOf(first).isAccepted;
    // Nothing obliges the client to retry. New rows, such as the tags of an article, take nothing away.
    const isFailure = isVisible && rows.some(({ before }) => before !== null);
    return isNoted ? null : { kind: "repaired", isFailure, stage: first };
  }
  if (after.extent === "more" && identity !== undefined && (extent === "all" || isCritical(after.doubled)))
    return twice(attempt, retry);
  if (extent === "all") return null;
  if (extent === "recorded")
    return isCritical(rows) || lacksCompensation(first.diff)
      ? { kind: "half-done", isFailure: true, stage: first }
      : null;
  if (extent === "none") {
    if (isTurnedAway(answer)) return null;
    if (!answer.isAccepted) return { kind: "stuck", isFailure: true, stage: retry };
    if (after.extent === "more") return twice(attempt, retry);
    // Other values in the same rows come of another timing, not of the fault.
    return hasAllTables(after) ? null : judgeAcknowledged({ ...attempt, fault: null }, retry);
  }

  // A part is there, and the retry has not made it whole.
  const { missing } = first.diff;
  const isFinished = answer.isAccepted && hasAllTables(after);
  const isHarmful = isVisible || isCritical(isFinished ? after.doubled : [...rows, ...missing]);
  if (isHarmful || isTurnedAway(answer)) return { kind: "half-done", isFailure: isHarmful, stage: first };
  if (isFinished) {
    const isTwice = identity !== undefined && after.extent === "more" && after.unlikeAll !== null;
    return isTwice ? twice(attempt, retry) : { kind: "half-done", isFailure: false, stage: first };
  }
  // Nothing can bring about the rest any more. Leftovers of a deletion, and a notification that a crash has taken, do no harm.
  const isReported = hitsProvider && fault !== null && !endsProcess(fault) && hasFailed(lastAnswerOf(first));
  const isNeeded = missing.some(
    ({ table, after: row, isOutside }) =>
      row !== null && (isOutside ? isReported : !REPLACEABLE.test(wordsIn(table))),
  );
  return {
    kind: "half-done",
    isFailure: isNeeded || unlikeAll !== null,
    stage: first,
    mayBeOptional: unlikeAll === null,
  };
}
