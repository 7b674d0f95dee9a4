import { type Operation, isFromPlannedClient, NOT_SUPPORTED_ERROR } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";

/**
 * Returns the client operations in the measurement window. If the run simulates an application with a backing
 * data source (`origin`), these are the requests to that application.
 */
export function workloadOperations({ origin, history, plan }: RunRecord): readonly Operation[] {
  return inWindow(origin?.requests ?? history, plan);
}

/** Returns the calls to the system under test that were due in the measurement window (see `inWindow`). */
export function systemOperations({ history, plan }: RunRecord): readonly Operation[] {
  return inWindow(history, plan);
}

/**
 * The operations that were due in the measurement window: after the boot and the warm-up, and before the
 * final reads.
 */
export function inWindow<Each extends Operation>(history: readonly Each[], plan: RunRecord["plan"]): Each[] {
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  const fromUs = Math.round((plan.measuredFromMs ?? 0) * 1000);
  return history.filter(
    (each) => dueUsOf(each) >= fromUs && dueUsOf(each) < settleUs && isFromPlannedClient(each),
  );
}

/**
 * Removes the operations of kind `call` from a run's history. They are specific to a user's system, so only
 * that system's own model can check them.
 */
export function withoutCalls(record: RunRecord): RunRecord {
  const isRegister = ({ kind }: Operation): boolean => kind !== "call";
  return record.history.every(isRegister)
    ? record
    : { ...record, history: record.history.filter(isRegister) };
}

export function isRead({ kind }: Operation): boolean {
  return kind === "get" || kind === "getOrLoad";
}

export function isWrite(operation: Operation): boolean {
  return !isRead(operation);
}

/** Whether a successful read found a stored value. */
export function isHit({ kind, value, found = null, isLoaded }: Operation): boolean {
  return kind === "get" ? value !== null : kind === "getOrLoad" && found !== null && isLoaded !== true;
}

/** Whether the operation is a plain get, which unlike getOrLoad never stores a value. */
export function isGet({ kind }: Operation): boolean {
  return kind === "get";
}

export function dueUsOf({ remote, callUs }: Operation): number {
  return remote?.dueUs ?? callUs;
}

/** When the client received the response, or gave up. */
export function receivedUsOf({ remote, returnUs }: Operation): number {
  return remote?.receivedUs ?? returnUs;
}

/** Whether an operation succeeded within its deadline, counted from its due time. */
export function isAnswered(operation: Operation): boolean {
  const { result, callUs, deadlineUs } = operation;
  return result === "ok" && receivedUsOf(operation) - dueUsOf(operation) <= deadlineUs - callUs;
}

/** The names of the workload's operations that the policy rejected as unsupported. */
export function unsupportedOperations(record: RunRecord): string[] {
  const rejected = systemOperations(record).filter(({ error }) => error === NOT_SUPPORTED_ERROR);
  return [...new Set(rejected.map(({ f, kind }) => f ?? kind))].sort();
}
