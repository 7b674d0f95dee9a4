import { compareByTime } from "../../engine/check/certificate.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/**
 * The operations that no fault or other operation could have delayed, in a run with constant message
 * latencies.
 */
export interface QuietOperations {
  /** The maximum one-way message latency. */
  readonly journeyUs: number;
  /** The operations, grouped by key and in call order. */
  readonly operations: readonly Operation[];
}

/**
 * Finds the "quiet" operations, whose latency is predictable. Returns null if the plan has random message
 * delays, disks, CPU costs or membership changes.
 *
 * Startup and faults can leave diverged replicas or a different leader. So a quiet operation must start after
 * the plan's recovery time, and end before the first fault. It must also be alone on its key, after an
 * operation that left the replicas in agreement.
 */
export function quietOperationsOf({ plan, history }: RunRecord): QuietOperations | null {
  const journeyUs = journeyUsOf(plan.network);
  const { cluster, cpu, detours, changes, protocol, phases } = plan;
  const isOther =
    plan.nodeOptions?.ttlJitter !== undefined ||
    cpu !== undefined ||
    detours !== undefined ||
    changes !== undefined ||
    (protocol !== undefined && protocol !== "many");
  if (isOther || journeyUs === null || journeyUs === 0 || cluster.durability === "journal") return null;
  const fromUs = Math.round((phases.settleMs - phases.healMs) * 1000);
  const untilUs = firstFaultUs(plan);
  const skewUs = Math.round(2000 * (plan.clockSkewMs ?? 0));
  const isInTime = ({ callUs, returnUs }: Operation): boolean => callUs >= fromUs && returnUs < untilUs;
  return {
    journeyUs,
    operations: [...groupBy(history, ({ key }) => key).values()].flatMap((operations) =>
      aloneAmong(operations.sort(compareByTime), 2 * journeyUs, skewUs).filter(isInTime),
    ),
  };
}

/** Returns the maximum one-way latency, or null if any latency is random. */
function journeyUsOf(network: Plan["network"]): number | null {
  const { latency, crossZone, links = [], messages = {}, near } = network;
  let longestMs = 0;
  for (const model of [
    latency,
    crossZone?.latency,
    ...[...links, ...Object.values(messages)].map((each) => each.latency),
  ]) {
    if (model === undefined) continue;
    if (model.kind !== "constant") return null;
    longestMs = Math.max(longestMs, model.ms);
  }
  return Math.round((longestMs + (near?.awayMs ?? 0)) * 1000);
}

/**
 * Returns the key's operations that overlapped no other, and cannot have found an expired value, which may
 * cost extra work.
 *
 * @param restUs how long an operation's messages may stay in flight after it ends
 */
function aloneAmong(operations: readonly Operation[], restUs: number, skewUs: number): readonly Operation[] {
  const alone: Operation[] = [];
  let freeFromUs = 0;
  let endsUs = Number.POSITIVE_INFINITY;
  for (const [place, operation] of operations.entries()) {
    const { callUs, returnUs, ttlMs } = operation;
    const nextUs = operations[place + 1]?.callUs ?? Number.POSITIVE_INFINITY;
    const isFree = callUs >= freeFromUs;
    if (isFree && returnUs <= nextUs && returnUs < endsUs) alone.push(operation);
    if (hasReplaced(operation)) {
      const ownEndUs = ttlMs === null ? Number.POSITIVE_INFINITY : callUs + ttlMs * 1000 - skewUs;
      // With concurrent writes, either may have won, so assume the earlier expiry.
      endsUs = isFree ? ownEndUs : Math.min(endsUs, ownEndUs);
    }
    freeFromUs = Math.max(freeFromUs, isSettled(operation) ? returnUs + restUs : Number.POSITIVE_INFINITY);
  }
  return alone;
}

/** Whether the key's replicas will promptly agree on the operation's outcome. */
function isSettled({ result, effect }: Operation): boolean {
  return result !== "indeterminate" && effect !== "loaded";
}

export function hasReplaced({ kind, result, effect }: Operation): boolean {
  return result === "ok" && (kind === "set" || kind === "delete" || effect === "wrote");
}
