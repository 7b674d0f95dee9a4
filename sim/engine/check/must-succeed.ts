/**
 * Which operations a subject has to serve. One rule decides: an operation must succeed if it meets no outage, and has the time
 * that it needs.
 *
 * - An outage is a fault that hits the operation's machine, or more replicas than the subject can spare. It lasts until the subject has
 *   recovered from it: see `disturbancesOf`.
 * - It needs half of its deadline, or of the plan's if that is longer. The subject's bounds add to that: one while a replica is lost
 *   that it can spare, and one for each change of members that has begun.
 * - For that half, without a break, it must not wait for others: for a message that the network holds back, or, until the system has
 *   settled, for an operation on the same key.
 */
import type { Operation } from "../contract/history.ts";
import type { RunRecord } from "../contract/invariant.ts";
import { movesMachines } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import type { TimeSpan } from "../kernel/time-span.ts";
import { type Disturbance, disturbancesOf, span } from "./disturbances.ts";

/** A call may consist of many operations on any keys. So any fault or change is an outage for it, and it needs this long. */
const CALL_US = 3_000_000;

export interface Demands {
  /** Whether the operation meets no outage, and its deadline leaves the time that the subject needs. */
  canBeServed(operation: Operation): boolean;
  /** The same, and others have left it that time. */
  mustSucceed(operation: Operation): boolean;
}

/** Whether a call that failed has used its time, and may need more than it had. */
export function isTooLong(neededMs: number | undefined, tookMs: number, deadlineMs: number): boolean {
  return neededMs !== undefined && deadlineMs < neededMs && 2 * tookMs >= deadlineMs;
}

export function demandsOf(run: RunRecord): Demands {
  const { plan, history, longJourneys, recovery, failoverMs = 0, ownersLost = 0 } = run;
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  let known: readonly Disturbance[] | undefined;
  const disturbances = (): readonly Disturbance[] =>
    (known ??= [
      ...disturbancesOf(plan, recovery && recovery.retryMs + recovery.boundMs),
      ...removalsOf(plan),
    ]);

  function triesForUs({ kind }: Operation): number {
    return kind === "call" || recovery === undefined ? Infinity : 1000 * recovery.triesForMs;
  }

  function usualUsOf(operation: Operation): number {
    const grantedUs = Math.max(operation.deadlineUs - operation.callUs, Math.round(plan.deadlineMs * 1000));
    return Math.min(grantedUs, triesForUs(operation)) / 2;
  }

  /** Infinity in an outage. */
  function neededUs(operation: Operation): number {
    const { kind, f = "", callUs, returnUs, deadlineUs } = operation;
    const usualUs = usualUsOf(operation);
    const [tookMs, deadlineMs] = [(returnUs - callUs) / 1000, (deadlineUs - callUs) / 1000];
    if (isTooLong(recovery?.longCalls?.[f], tookMs, deadlineMs)) return Infinity;
    if (callUs >= settleUs) return usualUs;
    if (kind === "call")
      return disturbances().length === 0 && plan.changes === undefined
        ? Math.max(usualUs, CALL_US)
        : Infinity;
    const lost = lostReplicas(operation, disturbances(), run);
    if (lost > ownersLost) return Infinity;
    const begun = plan.changes?.filter(({ atMs }) => 1000 * atMs <= returnUs) ?? [];
    const givenUp = begun.filter(({ givesUpMs }) => givesUpMs !== undefined);
    const { changeMs = 0, givenUpChangeMs = 0 } = recovery ?? {};
    const changeUs = 1000 * (begun.length * changeMs + givenUp.length * givenUpChangeMs);
    if (lost === 0) return usualUs + changeUs;
    return (
      changeUs +
      (recovery === undefined ? Math.max(usualUs, 1000 * failoverMs) : usualUs + 1000 * recovery.boundMs)
    );
  }

  function freeUs(operation: Operation, waits: readonly TimeSpan[]): number {
    const { callUs, returnUs, deadlineUs } = operation;
    const untilUs = Math.min(deadlineUs, callUs + triesForUs(operation));
    let [longestUs, fromUs] = [0, callUs];
    for (const wait of waits.toSorted((a, b) => a.fromUs - b.fromUs)) {
      if (wait.untilUs <= fromUs || wait.fromUs >= returnUs) continue;
      longestUs = Math.max(longestUs, Math.min(wait.fromUs, untilUs) - fromUs);
      fromUs = Math.min(wait.untilUs, returnUs);
    }
    return Math.max(longestUs, untilUs - fromUs);
  }

  function rivalsOf({ id, kind, key, callUs }: Operation): TimeSpan[] {
    if (callUs >= settleUs || kind === "call") return [];
    return history
      .filter((other) => other.key === key && other.id !== id && other.result === "ok")
      .map((other) => ({ fromUs: other.callUs, untilUs: other.returnUs }));
  }

  const canBeServed = (operation: Operation): boolean => freeUs(operation, []) >= neededUs(operation);
  return {
    canBeServed,
    mustSucceed: (operation) =>
      canBeServed(operation) &&
      freeUs(operation, [...longJourneys, ...rivalsOf(operation)]) >= usualUsOf(operation),
  };
}

/** Infinity if the operation's own machine may be among them. */
function lostReplicas(
  { key, machine, callUs, returnUs }: Operation,
  disturbances: readonly Disturbance[],
  { plan, owners }: RunRecord,
): number {
  const hindered = new Set<string>();
  for (const { fromUs, untilUs, machines } of disturbances) {
    if (untilUs <= callUs || fromUs > returnUs) continue;
    if (machines === null || machines.includes(machine)) return Infinity;
    for (const each of machines) hindered.add(each);
  }
  // A server may need other keys as well, and a key has other replicas before a change of members.
  const needed = plan.protocol === undefined && plan.changes === undefined ? owners(key) : null;
  return needed?.filter((replica) => hindered.has(replica)).length ?? hindered.size;
}

/** Where machines come and go, a removed one crashes first. */
function removalsOf(plan: Plan): Disturbance[] {
  const { changes = [], phases } = plan;
  if (!movesMachines(plan)) return [];
  return changes.flatMap(({ remove = [], atMs }) =>
    remove.length === 0 ? [] : [span(atMs, atMs + phases.settleMs - phases.healMs, remove)],
  );
}
