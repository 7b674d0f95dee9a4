import { CLIENT_PATIENCE_MS } from "../../run/clients.ts";
import { type Operation, REFUSABLE_KINDS, REFUSED } from "../../contract/history.ts";
import type { Invariant, RunRecord } from "../../contract/invariant.ts";
import { isGivenUp } from "../answered.ts";
import { compareByTime } from "../certificate.ts";
import { demandsOf } from "../must-succeed.ts";
import { countBelow } from "../register/sorted-search.ts";
import { time } from "../../text/time-text.ts";
import { counted, placed, quoted } from "../wording.ts";
import { defineInvariant, type Counterexample, firstFew } from "../counterexample.ts";
import { pushTo } from "../../kernel/collections.ts";
import { programTroubles } from "./program-troubles.ts";

export interface OperationsEndOptions {
  /** Whether operations must also succeed before, while nothing is wrong: see `demandsOf`. */
  readonly isServedWhenCalm?: boolean;
}

/** The errors that say that time was up. Others, such as that there is no room, may come at any time. */
const TIME_UP: ReadonlySet<string | null> = new Set(["unavailable", "indeterminate", "deadline"]);

/** How long after its deadline an answer may still come. */
const ALLOWANCE_US = CLIENT_PATIENCE_MS * 1000;

/**
 * Liveness, in two rules:
 * 1. *answered*: an operation has an answer of any kind by its deadline + the allowance. None means that it was
 *    open when the run ended, that its client gave up on it, or that the answer came later still. Only the time counts in
 *    which its machine ran: not while that was down, paused or busy, or after the run had ended. With `Recovery.queuesByKey`,
 *    it counts from the operation's turn.
 * 2. *served*: once the system must have settled, an operation ends `ok` if `demandsOf` says so, unless the policy cannot do it at
 *    all. With `isServedWhenCalm`, an earlier one must not time out either.
 *
 * One violation for each machine and kind of failure, with the first few operations as its certificate; in the
 * order of the first failures.
 */
export function createOperationsEnd({ isServedWhenCalm = false }: OperationsEndOptions = {}): Invariant {
  return defineInvariant({
    name: "operations-end",
    dependsOnDelivery: true,
    dependsOnSpeed: true,
    summary:
      "Liveness: every operation is answered by its deadline, and succeeds once the system has settled.",
    check(run) {
      const settleUs = Math.round(run.plan.phases.settleMs * 1000);
      const demands = demandsOf(run);
      const isJudged = (operation: Operation): boolean =>
        (operation.callUs >= settleUs || (isServedWhenCalm && isTimeOut(operation))) &&
        demands.mustSucceed(operation);
      const crashes = crashTimes(run);
      const turnOf = run.recovery?.queuesByKey === true ? createTurns() : undefined;
      const failures = new Map<string, { kind: string; operations: Operation[] }>();
      for (const operation of [...run.history].sort(compareByTime)) {
        const { machine, callUs } = operation;
        const turnUs = turnOf?.(operation) ?? callUs;
        const ownTimeUs = (untilUs: number): number => {
          if (machine === "none") return untilUs - callUs;
          const endUs = Math.min(untilUs, run.endUs);
          return run.ownTimeUs(machine, Math.min(turnUs, endUs), endUs);
        };
        const kind = failureOf(operation, ownTimeUs) ?? shortfallOf(operation, settleUs, isJudged);
        if (kind === null || isExcused(operation, run.endUs, crashes)) continue;
        const group = `${operation.machine} ${kind}`;
        const failure = failures.get(group);
        if (failure === undefined) failures.set(group, { kind, operations: [operation] });
        else failure.operations.push(operation);
      }
      return [...failures.values()].map(({ kind, operations }) => describe(kind, operations, run));
    },
  });
}

export const operationsEnd: Invariant = createOperationsEnd();

/** Takes operations in the order of their calls, and says when the earlier ones on the same machine and key have ended. */
function createTurns(): (operation: Operation) => number {
  const busyUntilUs = new Map<string, number>();
  return (operation) => {
    const { machine, key, callUs, returnUs, deadlineUs } = operation;
    const queue = `${machine} ${key}`;
    const turnUs = Math.max(callUs, busyUntilUs.get(queue) ?? 0);
    // The machine goes on with an operation that its client has given up.
    const dueUs = turnUs + deadlineUs - callUs;
    busyUntilUs.set(queue, Math.max(turnUs, isGivenUp(operation) ? dueUs : Math.min(returnUs, dueUs)));
    return turnUs;
  };
}

/** A register has these errors at once too, as when a flush or a failover leaves it unknown whether a write has happened. */
function isTimeOut({ kind, error, callUs, returnUs, deadlineUs }: Operation): boolean {
  return TIME_UP.has(error) && (kind === "call" || 2 * (returnUs - callUs) >= deadlineUs - callUs);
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
function shortfallOf(
  operation: Operation,
  settleUs: number,
  isJudged: (operation: Operation) => boolean,
): string | null {
  const { kind, callUs, result, error } = operation;
  // Asked for what the policy cannot do, it has said so.
  const isRefused = error === REFUSED && REFUSABLE_KINDS.has(kind);
  if (result === "ok" || isRefused || !isJudged(operation)) return null;
  const since = callUs >= settleUs ? "after the system had to be settled" : "while nothing was wrong";
  return `${result === "fail" ? "failed" : "indeterminate"}${error === null ? "" : ` (${error})`} ${since}`;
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
  return {
    summary: `${place}${placed(first)}${subject}, due by ${time(first.deadlineUs)}${programTroubles(run, first)}`,
    ...firstFew(operations),
  };
}
