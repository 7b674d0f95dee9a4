/** The partial-failure rules, in evaluation order. The manual lists them by these names. */
import { answersOf, hasFailed, hasHung, isTurnedAway } from "../observation.ts";
import { type Attempt, hasAllTables, lastAnswerOf, type Stage } from "./attempt.ts";
import { changesNumber, type EffectDiff, type Left } from "./effect-diff.ts";
import { endsProcess } from "./points.ts";
import { losesLedgerRow, splitsAmounts, splitsTransfer } from "./split-amounts.ts";
import { isSet } from "./stuck-values.ts";
import type { Damage } from "../../../campaign/trials/trials.ts";

/**
 * Maps each kind of damage, which selects a finding's wording, to the category under which reports list it.
 */
export const DAMAGES = {
  crash: "crash",
  hang: "outage",
  unreadable: "outage",
  stale: "stale read",
  unseen: "stale read",
  "early-job": "lost data",
  lost: "lost data",
  incomplete: "lost data",
  unfinished: "lost data",
  twice: "duplicate effect",
  stuck: "outage",
  "half-done": "inconsistent data",
  repaired: "inconsistent data",
  "wrong-order": "lost data",
} as const satisfies Record<string, Damage>;
export type Kind = keyof typeof DAMAGES;

/**
 * Detects a situation. Returns the stage (first attempt or retry) that shows it, or a falsy value if it does
 * not apply.
 */
type Finder = (attempt: Attempt) => Stage | null | false;

interface Rule {
  readonly kind: Kind;
  readonly find: Finder;
}

function rule(kind: Kind, situation: Finder, holds?: (diff: EffectDiff, attempt: Attempt) => boolean): Rule {
  return {
    kind,
    find(attempt) {
      const stage = situation(attempt);
      return stage && (holds?.(stage.diff, attempt) ?? true) && stage;
    },
  };
}

const hasCritical = (rows: readonly Left[]): boolean => rows.some(({ isCritical }) => isCritical);
const storedOf = (rows: readonly Left[]): Left[] => rows.filter(({ isOutside }) => !isOutside);
const changesOldRow = (rows: readonly Left[]): boolean => rows.some(({ before }) => before !== null);
/** Whether reads show some, but not all, of the request's effect. */
const isVisible = ({ unlikeAll, unlikeNone }: EffectDiff): boolean =>
  unlikeAll !== null && unlikeNone !== null;
/** Whether a call to an external service failed while the program was running and could handle the error. */
const hasSeenProviderFail = ({ hitsProvider, fault }: Attempt): boolean =>
  hitsProvider && fault !== null && !endsProcess(fault);
/**
 * Whether the program exited on a disk error. That is a valid design, but writes acknowledged earlier are
 * still checked.
 */
const stopsAtDiskError = ({ fault, hit, first }: Attempt): boolean =>
  fault === "error" && hit?.request.protocol === "disk" && first.seen.crash !== null;
const isFinished = (retry: Stage): boolean => lastAnswerOf(retry).isAccepted && hasAllTables(retry.diff);

// The functions below recognize the situations that the rules apply to.

const last: Finder = ({ first, retry }) => retry ?? first;
const readAtOnce: Finder = ({ fault, isAcknowledged, first }) =>
  fault === "slow-commit" && isAcknowledged && first;
/**
 * Matches a fault that delays a worker until after the commit. That order is the correct one, so a difference
 * shows a bug in the undelayed run.
 */
const workerHeld: Finder = ({ fault, isAcknowledged, first }) =>
  fault === "slow-worker" && isAcknowledged && first;
const reordered: Finder = ({ isReordered, first }) => isReordered && first.diff.extent !== "more" && first;
/**
 * Selects the first attempt's result for every fault except a slow commit, a delayed worker or a reordered
 * delivery.
 */
const ordinary: Finder = (attempt) =>
  attempt.fault !== "slow-commit" && !workerHeld(attempt) && !reordered(attempt) && attempt.first;

/**
 * Returns the retry's result if the first attempt stored as much as `extent` says, such as nothing or only
 * part.
 */
const retriedAfter = (extent: EffectDiff["extent"], attempt: Attempt): Stage | null | false =>
  ordinary(attempt) && attempt.first.diff.extent === extent && attempt.retry;

const doubled: Finder = (attempt) => {
  const { first, retry, identity } = attempt;
  if (!ordinary(attempt)) return null;
  if (first.diff.extent === "more") return first;
  if (retry?.diff.extent !== "more") return null;
  const { extent } = first.diff;
  if (extent === "none" && lastAnswerOf(retry).isAccepted) return retry;
  // A repeated effect is a bug only with an idempotency key or event id (`identity`). Otherwise a retry is a
  // new request.
  const isShown =
    extent === "partial" && isFinished(retry) && !isVisible(first.diff) && retry.diff.unlikeAll !== null;
  return identity !== undefined && (extent === "all" || hasCritical(retry.diff.doubled) || isShown) && retry;
};

/** The client got a success response, either at once or on a retry after an attempt that had no effect. */
const acknowledged: Finder = (attempt) => {
  if (!ordinary(attempt) || doubled(attempt)) return null;
  if (attempt.retry === null) return attempt.isAcknowledged && attempt.first;
  const retry = retriedAfter("none", attempt);
  // Report the retry only if it never wrote some table. Different values in the same rows come from timing,
  // not the fault.
  return retry && lastAnswerOf(retry).isAccepted && !hasAllTables(retry.diff) && retry;
};

const acknowledgedWith =
  (...extents: EffectDiff["extent"][]): Finder =>
  (attempt) => {
    const stage = acknowledged(attempt);
    return stage && extents.includes(stage.diff.extent) && stage;
  };

/**
 * Matches a partial effect that only a retry completes. Clients with an idempotency key are expected to
 * retry, so are exempt.
 */
const repaired: Finder = (attempt) => {
  const { first, identity } = attempt;
  const retry = retriedAfter("partial", attempt);
  return (
    retry && retry.diff.extent === "all" && identity === undefined && !lastAnswerOf(first).isAccepted && first
  );
};

/**
 * Matches a first attempt that stored as much as `extent` says, if the retry did not complete the request's
 * effect.
 */
const unrepaired =
  (extent: EffectDiff["extent"]): Finder =>
  (attempt) => {
    const retry = retriedAfter(extent, attempt);
    return retry && retry.diff.extent !== "all" && !doubled(attempt) && attempt.first;
  };
const halfDone = unrepaired("partial");

/** Matches a request that is half done and whose retry does not finish, so that nothing can complete it. */
const abandoned: Finder = (attempt) => attempt.retry && !isFinished(attempt.retry) && halfDone(attempt);
const retryOf = ({ retry }: Attempt) => lastAnswerOf(retry as Stage);

/**
 * Matches a request that the service rejected and recorded as failed, and whose retry did not do the missing
 * work. Replaying the stored response for an idempotency key does not count, since the client can send a new
 * key.
 */
const recordedAsFailed: Finder = (attempt) => {
  const { first, retry, identity } = attempt;
  if (retry === null || !unrepaired("recorded")(attempt)) return null;
  const { isAccepted, status } = lastAnswerOf(first);
  const isReplayed = identity === "key" && retryOf(attempt).status === status;
  return !isAccepted && !isReplayed && retry.diff.missing.length > 0 && first;
};

// The functions below decide whether the result of a fault is harmful.

/**
 * Whether a third-party API carried out an exactly-once call, such as a charge, that the service treated as
 * failed.
 */
function isChargedInVain({ rows }: EffectDiff, attempt: Attempt): boolean {
  const { calls, effects } = attempt.first.seen;
  const isDone = attempt.hitsProvider && (attempt.fault === "lost-answer" || attempt.fault === "slow");
  const unanswered = new Set(calls.filter(({ end }) => end?.fate !== "answered").map(({ to }) => to));
  const critical = new Set(rows.filter(({ isCritical }) => isCritical).map(({ table }) => table));
  return isDone && effects.some(({ machine, table }) => critical.has(table) && unanswered.has(machine));
}

/** Whether a stock level or balance stays changed although the request failed. */
const lacksCompensation = ({ rows, extra, unlikeNone }: EffectDiff): boolean =>
  unlikeNone !== null && rows.some((row) => changesNumber(row) && !extra.includes(row));

/**
 * Whether the service coped with a failed third-party call, such as by storing a link without its preview.
 */
const isDegraded = ({ rows, missing, extra }: EffectDiff, attempt: Attempt): boolean =>
  attempt.retry === null &&
  hasSeenProviderFail(attempt) &&
  extra.length > 0 &&
  !hasCritical(rows) &&
  missing.every(({ table, isOutside }) => isOutside || extra.some((row) => row.table === table));

/**
 * Whether a required row is missing. A lost token is harmless (the next login issues one), as is a
 * notification lost in a crash.
 */
function lacksNeededRow({ missing }: EffectDiff, attempt: Attempt): boolean {
  const isReported = hasSeenProviderFail(attempt) && hasFailed(lastAnswerOf(attempt.first));
  return missing.some(
    ({ after, isOutside, isCredential }) => after !== null && (isOutside ? isReported : !isCredential),
  );
}

/**
 * Whether a parent row survived the deletion of its children. The reverse, orphaned children, does not count
 * here.
 */
function isHalfDeleted({ rows, missing }: EffectDiff, attempt: Attempt): boolean {
  const answer = retryOf(attempt);
  const left = storedOf(missing).filter(({ after, isCredential }) => after === null && !isCredential);
  // A client that has lost only its session can log in again.
  const hasLostData = rows.some(({ after, isCredential }) => after === null && !isCredential);
  const hasWayBack = answer.isAccepted || (isTurnedAway(answer) && !hasLostData);
  return !hasWayBack && left.some(({ isOwner }) => isOwner || hasFailed(answer));
}

/**
 * Whether only some amounts were updated. A client with an idempotency key is expected to retry, which may
 * complete them.
 */
function leavesAmountsSplit({ first, retry, identity, bestEffortFields }: Attempt): boolean {
  const isCompleted =
    identity !== undefined &&
    retry !== null &&
    retry.diff.doubled.length === 0 &&
    !splitsAmounts(retry, bestEffortFields);
  return !isCompleted && splitsAmounts(first, bestEffortFields);
}

const either =
  (...situations: Finder[]): Finder =>
  (attempt) =>
    situations.map((situation) => situation(attempt)).find(Boolean) ?? null;

export const FAILURES = {
  crash: rule(
    "crash",
    last,
    (_, attempt) => (attempt.retry ?? attempt.first).seen.crash !== null && !stopsAtDiskError(attempt),
  ),
  hang: rule("hang", last, (_, { first, retry }) => answersOf((retry ?? first).seen).some(hasHung)),
  "own-write-unseen": rule(
    "unseen",
    readAtOnce,
    ({ unlikeAll, unlikeNone }) =>
      unlikeAll !== null && (unlikeNone === null || unlikeAll.read.status === 404),
  ),
  "job-before-commit": rule(
    "early-job",
    workerHeld,
    ({ extent, unlikeAll, extra }) =>
      extent !== "all" && (unlikeAll !== null || extra.some(({ isOutside }) => isOutside)),
  ),
  "older-event-wins": rule(
    "wrong-order",
    reordered,
    ({ extent, unlikeAll, extra }, { isObservable }) =>
      extent !== "all" && (unlikeAll !== null || (!isObservable && changesOldRow(extra))),
  ),
  "paid-twice": rule("twice", doubled, (diff) => hasCritical(diff.doubled)),
  // Applies only to redelivered requests: after a real fault, an email or notification cannot be sent exactly
  // once.
  "sent-twice": rule(
    "twice",
    doubled,
    (diff, { fault }) =>
      (fault === null || fault === "webhook-twice") && diff.doubled.some(({ isOutside }) => isOutside),
  ),
  "stored-twice": rule("twice", doubled, (diff, { isObservable, identity }) => {
    const stored = storedOf(diff.doubled);
    return (
      (changesOldRow(stored) && (!isObservable || stored.length > 1)) ||
      (stored.length > 0 && (diff.unlikeAll !== null || (!isObservable && identity === "key")))
    );
  }),
  "acknowledged-but-lost": rule(
    "lost",
    acknowledgedWith("none"),
    ({ missing }, { isObservable }) => isObservable || !missing.every(({ isTimestamp }) => isTimestamp),
  ),
  "acknowledged-in-part": rule(
    "incomplete",
    acknowledgedWith("partial"),
    (diff, attempt) =>
      !isDegraded(diff, attempt) &&
      (hasCritical(diff.missing) ||
        (diff.unlikeAll !== null && storedOf([...diff.missing, ...diff.extra]).length > 0)),
  ),
  "never-ends": rule("unfinished", acknowledgedWith("partial"), ({ stuck }) => stuck.some(isSet)),
  "paid-but-failed": rule(
    "half-done",
    either(acknowledgedWith("recorded"), unrepaired("recorded")),
    (diff, attempt) =>
      acknowledged(attempt)
        ? attempt.retry === null && isChargedInVain(diff, attempt)
        : hasCritical(diff.rows),
  ),
  "not-compensated": rule(
    "half-done",
    either(acknowledgedWith("recorded"), unrepaired("recorded")),
    (diff, attempt) => lacksCompensation(diff) && (!acknowledged(attempt) || hasCritical(diff.missing)),
  ),
  "retry-refused": rule(
    "stuck",
    (attempt) => either(unrepaired("none"), recordedAsFailed)(attempt) && attempt.retry,
    (_, attempt) => !retryOf(attempt).isAccepted && !isTurnedAway(retryOf(attempt)),
  ),
  // Report damage that lasts until a retry, because a client may never retry. Extra new rows, such as tags,
  // are harmless.
  "wrong-until-retried": rule(
    "repaired",
    repaired,
    (diff, attempt) => (isVisible(diff) && changesOldRow(diff.rows)) || leavesAmountsSplit(attempt),
  ),
  "part-visible": rule("half-done", halfDone, isVisible),
  "paid-in-part": rule("half-done", halfDone, ({ rows, missing }, { retry }) =>
    hasCritical(retry !== null && isFinished(retry) ? retry.diff.doubled : [...rows, ...missing]),
  ),
  "half-deleted": rule("half-done", abandoned, isHalfDeleted),
  "rest-never-comes": rule(
    "half-done",
    abandoned,
    (diff, attempt) =>
      !isTurnedAway(retryOf(attempt)) &&
      (diff.unlikeAll !== null || (lacksNeededRow(diff, attempt) && attempt.isRestOptional !== true)),
  ),
  "reads-fail": rule("unreadable", ordinary, (_, { isUnreadable }) => isUnreadable),
  "amounts-in-part": rule("half-done", (attempt) => {
    const stage = acknowledgedWith("partial")(attempt);
    if (stage) return (splitsTransfer(stage) || losesLedgerRow(stage, attempt)) && stage;
    return either(halfDone, unrepaired("recorded"))(attempt) && leavesAmountsSplit(attempt) && attempt.first;
  }),
} satisfies Record<string, Rule>;

/** Rules that give a warning in the same situations as `FAILURES`, when no harm to a client is observed. */
export const WARNINGS = {
  "stops-at-disk-error": rule("crash", last, (_, attempt) => stopsAtDiskError(attempt)),
  "early-job-unseen": rule("early-job", workerHeld, ({ extent }) => extent !== "all"),
  "older-event-unseen": rule("wrong-order", reordered, ({ extent }) => extent !== "all"),
  "repeat-unseen": rule("twice", doubled),
  "stale-read": rule("stale", acknowledgedWith("all"), ({ unlikeAll }) => unlikeAll !== null),
  "timestamp-lost": rule("lost", acknowledgedWith("none")),
  "optional-part-lost": rule("incomplete", acknowledgedWith("partial")),
  "left-until-retried": rule("repaired", repaired),
  leftover: rule("half-done", halfDone),
} satisfies Record<string, Rule>;

export type RuleName = keyof typeof FAILURES | keyof typeof WARNINGS;
