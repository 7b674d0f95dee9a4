import { countOperations } from "../decisive-reads.ts";
import { CLIENT_PATIENCE_MS } from "../../run/calls.ts";
import { isPlanned, type Operation, REFUSABLE_KINDS, REFUSED } from "../../contract/history.ts";
import type { Invariant, RunRecord } from "../../contract/invariant.ts";
import { latestMembers } from "../../contract/members.ts";
import { isGivenUp } from "../answered.ts";
import { compareByTime } from "../certificate.ts";
import { countBelow } from "../register/sorted-search.ts";
import { time } from "../../text/time-text.ts";
import { counted, listed, placed, quoted } from "../wording.ts";
import { defineInvariant, type Counterexample, firstFew } from "../counterexample.ts";
import { pushTo } from "../../kernel/collections.ts";
import { programTroubles } from "./program-troubles.ts";

/** How the id of an operation ends that repeats another. */
const ATTEMPT = /~\d+$/;

/** How long after its deadline an answer may still come. */
const ALLOWANCE_US = CLIENT_PATIENCE_MS * 1000;

/**
 * Liveness, in two rules:
 * 1. *answered*: an operation has an answer of any kind by its deadline + the allowance. None means that it was
 *    open when the run ended, that its client gave up on it, or that the answer came later still. Only the time counts in
 *    which its machine ran: not while that was down, paused or busy, or after the run had ended. With `Recovery.queuesByKey`,
 *    it counts from the operation's turn.
 * 2. *progress*: the clients of a healed quorum, and the final reads, repeat each operation until it succeeds. The last attempt ends
 *    `ok`, unless the policy cannot do it at all. Nothing is demanded of the result of any other operation.
 *
 * One violation for each machine and kind of failure, with the first few operations as its certificate; in the
 * order of the first failures.
 */
export const operationsEnd: Invariant = defineInvariant({
  name: "operations-end",
  evidence: ({ history }, isWaived) => countOperations(history, isWaived),
  holdsAfterDataLoss: true,
  dependsOnDelivery: true,
  dependsOnSpeed: true,
  summary: "Liveness: every operation is answered by its deadline, and a healed quorum makes progress.",
  check(run) {
    const crashes = crashTimes(run);
    const turnOf = run.recovery?.queuesByKey === true ? createTurns(run) : undefined;
    const failures = new Map<string, { kind: string; operations: Operation[] }>();
    for (const operation of withKnownDeadlines(run).sort(compareByTime)) {
      const { machine, callUs } = operation;
      const turnUs = turnOf?.(operation) ?? callUs;
      const ownTimeUs = (untilUs: number): number => {
        if (machine === "none") return untilUs - callUs;
        const endUs = Math.min(untilUs, run.endUs);
        return run.ownTimeUs(machine, Math.min(turnUs, endUs), endUs);
      };
      const kind = failureOf(operation, ownTimeUs) ?? shortfallOf(operation, run);
      // The faults are over by then, so a crash is the system's own.
      const wasRepeated = run.progress?.demanded.has(operation.id) === true && ATTEMPT.test(operation.id);
      if (kind === null || (!wasRepeated && isExcused(operation, run.endUs, crashes))) continue;
      const group = `${operation.machine} ${kind}`;
      const failure = failures.get(group);
      if (failure === undefined) failures.set(group, { kind, operations: [operation] });
      else failure.operations.push(operation);
    }
    return [...failures.values()].map(({ kind, operations }) => describe(kind, operations, run));
  },
});

/** A client may give up early, but its machine is bound only by a deadline that it was told. */
function withKnownDeadlines({ history, plan, recovery }: RunRecord): Operation[] {
  if (recovery?.hasOneDeadline !== true) return [...history];
  return history.map((operation) => {
    const deadlineUs = operation.callUs + Math.round(plan.deadlineMs * 1000);
    return operation.kind === "call" || deadlineUs <= operation.deadlineUs
      ? operation
      : { ...operation, deadlineUs };
  });
}

/** Takes operations in the order of their calls, and says when the earlier ones on the same machine and key have ended. */
function createTurns({ lateAnswersUs }: RunRecord): (operation: Operation) => number {
  const busyUntilUs = new Map<string, number>();
  return (operation) => {
    const { id, machine, key, callUs, returnUs, deadlineUs, error } = operation;
    const queue = `${machine} ${key}`;
    const turnUs = Math.max(callUs, busyUntilUs.get(queue) ?? 0);
    // The machine goes on with an operation that its client has given up. One that it never answers has had its time.
    const hasNoAnswer = error === "deadline" || returnUs === Number.POSITIVE_INFINITY;
    const endUs = lateAnswersUs?.get(id) ?? (hasNoAnswer ? turnUs + deadlineUs - callUs : returnUs);
    busyUntilUs.set(queue, Math.max(turnUs, endUs));
    return turnUs;
  };
}

/** What is wrong with an operation, as the end of "n1 left 3 operations ..."; null when nothing is. */
function failureOf(operation: Operation, ownTimeUs: (untilUs: number) => number): string | null {
  const { returnUs, deadlineUs, callUs } = operation;
  const grantedUs = deadlineUs - callUs;
  if (returnUs === Number.POSITIVE_INFINITY || isGivenUp(operation)) {
    return ownTimeUs(returnUs) > grantedUs ? "without an answer" : null;
  }
  if (returnUs > deadlineUs + ALLOWANCE_US) {
    return ownTimeUs(returnUs) > grantedUs + ALLOWANCE_US ? "without an answer by the deadline" : null;
  }
  return null;
}

/** The same of an operation that was answered, but should have succeeded. */
function shortfallOf(operation: Operation, run: RunRecord): string | null {
  const { kind, result, error } = operation;
  // Asked for what the policy cannot do, it has said so.
  const isRefused = error === REFUSED && REFUSABLE_KINDS.has(kind);
  if (result === "ok" || isRefused || !isDemanded(operation, run)) return null;
  // A machine that stands by is not ready, and rejects requests.
  if (result === "fail" && latestMembers(run.machines)?.standbys?.includes(operation.machine) === true)
    return null;
  const since = isPlanned(operation) ? "after the system should have recovered" : "in a healed quorum";
  const reason = error === null || error === result ? "" : ` (${error})`;
  return `${result === "fail" ? "failed" : "indeterminate"}${reason} ${since}`;
}

/** A plan with fixed times gives each final operation one attempt. That counts unless the network held a message back meanwhile. */
function isDemanded(
  { id, callUs, returnUs }: Operation,
  { plan, progress, longJourneys }: RunRecord,
): boolean {
  if (progress !== undefined) return progress.demanded.has(id);
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  return (
    callUs >= settleUs &&
    !plan.operations.some((each) => each.id === id && each.atMs < plan.phases.settleMs) &&
    !longJourneys.some(({ fromUs, untilUs }) => fromUs < returnUs && untilUs > callUs)
  );
}

function isExcused(
  operation: Operation,
  endUs: number,
  crashes: ReadonlyMap<string, readonly number[]>,
): boolean {
  const { machine, callUs, returnUs, deadlineUs } = operation;
  const dueUs = deadlineUs + ALLOWANCE_US;
  if (returnUs === Number.POSITIVE_INFINITY && endUs < dueUs) return true;
  const times = crashes.get(machine) ?? [];
  const nextCrashUs = times[countBelow(times, callUs)];
  return nextCrashUs !== undefined && nextCrashUs <= Math.min(returnUs, dueUs);
}

/** When each machine crashed, in ascending order. */
function crashTimes(run: RunRecord): Map<string, number[]> {
  const times = new Map<string, number[]>();
  for (const [incarnationId, us] of run.crashedAtUs) {
    const machine = incarnationId.slice(0, incarnationId.lastIndexOf("@"));
    pushTo(times, machine, us);
  }
  for (const list of times.values()) list.sort((a, b) => a - b);
  return times;
}

function describe(kind: string, operations: readonly Operation[], run: RunRecord): Counterexample {
  const first = operations[0] as Operation;
  const subject = run.isKeyed !== false ? ` of ${quoted(first.key)}` : "";
  const place =
    first.machine === "none"
      ? `No machine was up for ${counted(operations.length, "operation")}: `
      : `${first.machine} left ${counted(operations.length, "operation")} ${kind}; the first was `;
  const certificate = firstFew(operations);
  return {
    summary: `${place}${placed(first)}${subject}, due by ${time(first.deadlineUs)}${programTroubles(run, first)}`,
    ...certificate,
    // Otherwise it would look like any operation without an answer, and shrinking could end at one of those.
    ...(!isPlanned(first) &&
      isDemanded(first, run) && { cause: `no ${first.f ?? first.kind} succeeds in a healed quorum` }),
    notes: [...attemptNotes(first, run), ...certificate.notes],
  };
}

/** Since when a client had tried, and under which fault. */
function attemptNotes(last: Operation, { history, progress }: RunRecord): string[] {
  if (progress?.demanded.has(last.id) !== true) return [];
  const nameOf = ({ id }: Operation): string => id.replace(ATTEMPT, "");
  const attempts = history.filter((each) => nameOf(each) === nameOf(last));
  const { quorum = [], kept } = progress;
  const others = kept
    ? `, while a fault (${kept.kind}) was active outside that quorum`
    : ", and no fault was active";
  const tried = `${attempts.length} attempts since ${time((attempts[0] as Operation).callUs)}`;
  const isFlapping = attempts.some(({ result }) => result === "ok");
  return [
    ...(attempts.length > 1 ? [`${isFlapping ? "No two in a row" : "None"} of ${tried} succeeded.`] : []),
    ...(isPlanned(last)
      ? []
      : [`The system under test guarantees progress with ${listed(quorum)}${others}.`]),
  ];
}
