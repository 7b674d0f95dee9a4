import { CLIENT_PATIENCE_MS } from "../../run/clients.ts";
import { type Operation, REFUSABLE_KINDS, REFUSED } from "../../contract/history.ts";
import type { Invariant, RunRecord } from "../../contract/invariant.ts";
import { isGivenUp } from "../answered.ts";
import { compareByTime } from "../certificate.ts";
import { disturbancesOf, isServed, isUncontended } from "../disturbances.ts";
import { countBelow } from "../register/sorted-search.ts";
import { time } from "../../text/time-text.ts";
import { counted, placed, quoted } from "../wording.ts";
import { defineInvariant, type Counterexample, firstFew } from "../counterexample.ts";
import { pushTo } from "../../kernel/collections.ts";
import { programTroubles } from "./program-troubles.ts";

export interface OperationsEndOptions {
  /** Whether operations must also succeed before, while nothing is wrong: see `disturbancesOf`. */
  readonly isServedWhenCalm?: boolean;
}

/** The errors that say that time was up. Others, such as that there is no room, may come at any time. */
const TIME_UP: ReadonlySet<string | null> = new Set(["unavailable", "indeterminate", "deadline"]);

const PATIENT_US = 3_000_000;

/** How long after its deadline an answer may still come. */
const ALLOWANCE_US = CLIENT_PATIENCE_MS * 1000;

/**
 * Liveness, in two rules:
 * 1. *answered*: an operation has an answer of any kind by its deadline + the allowance. None means that it was
 *    open when the run ended, that its client gave up on it, or that the answer came later still.
 * 2. *recovered*: an operation called when the system must have settled ends `ok`, unless it is one that the policy
 *    refuses since it cannot do it at all. With `isServedWhenCalm`, so does an operation on a register that begins and
 *    ends before, while there is no fault to recover from. A call may concern anything, so it must succeed if there is no
 *    fault in the whole run, and it has some seconds.
 *
 * The second is for operations that have as much time as the plan gives to all; a client that gives less must bear with a
 * failure.
 *
 * Excused from both are operations whose machine crashed while they ran, and operations that were open when
 * the run ended, if their time was not up. Excused from the first are those that found no machine up at all:
 * they were answered, by nobody. Excused from the first are also operations whose machine had, between call and
 * end, less time for itself than the deadline gives: it was paused, busy with what came before, or its clock is
 * slow. Nobody can answer on a machine that stands still. Excused from the second are operations for half of whose
 * time or more the network had a message under way that took that long: whatever waits behind it on its link, and
 * whoever needs it, can do nothing about it.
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
      const disturbances = isServedWhenCalm ? disturbancesOf(run.plan) : null;
      const isCalm = (operation: Operation): boolean =>
        disturbances !== null &&
        TIME_UP.has(operation.error) &&
        (operation.kind === "call"
          ? disturbances.length === 0 && run.plan.changes === undefined && isPatient(operation)
          : isServed(operation, disturbances, run) && isUncontended(operation, run));
      const crashes = crashTimes(run);
      const failures = new Map<string, { kind: string; operations: Operation[] }>();
      for (const operation of [...run.history].sort(compareByTime)) {
        const { machine, callUs } = operation;
        const ownTimeUs = (untilUs: number): number =>
          machine === "none"
            ? untilUs - callUs
            : run.ownTimeUs(machine, callUs, Math.min(untilUs, run.endUs));
        const kind =
          failureOf(operation, ownTimeUs) ??
          (isImpatient(operation, run) ? null : shortfallOf(operation, settleUs, run.longJourneys, isCalm));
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

/** Whether there is time enough for whatever a client may call. */
function isPatient({ callUs, deadlineUs }: Operation): boolean {
  return deadlineUs - callUs >= PATIENT_US;
}

function isImpatient({ callUs, deadlineUs }: Operation, { plan }: RunRecord): boolean {
  return deadlineUs - callUs < Math.round(plan.deadlineMs * 1000);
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

/** The same of an operation that was answered, but should have been so by a system that has settled. */
function shortfallOf(
  operation: Operation,
  settleUs: number,
  longJourneys: RunRecord["longJourneys"],
  isCalm: (operation: Operation) => boolean,
): string | null {
  const { kind, callUs, returnUs, deadlineUs, result, error } = operation;
  // Asked for what the policy cannot do, it has said so.
  const isRefused = error === REFUSED && REFUSABLE_KINDS.has(kind);
  if (result === "ok" || isRefused) return null;
  const isSettled = callUs >= settleUs;
  if (!isSettled && !isCalm(operation)) return null;
  const isWithheld = longJourneys.some(
    ({ fromUs, untilUs }) =>
      Math.min(untilUs, returnUs) - Math.max(fromUs, callUs) >= (deadlineUs - callUs) / 2,
  );
  if (isWithheld) return null;
  const since = isSettled ? "after the system had to be settled" : "while nothing was wrong";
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
