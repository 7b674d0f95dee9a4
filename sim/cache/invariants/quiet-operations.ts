import { compareByTime } from "../../engine/check/certificate.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/** The operations that nothing and nobody held up, of a run in which every message takes a known time. */
export interface QuietOperations {
  /** How long a message takes one way at most. */
  readonly journeyUs: number;
  /** In the order of their calls, key by key. */
  readonly operations: readonly Operation[];
}

/**
 * Returns null if the plan does not say how long operations may take: messages take random times, writes wait for
 * disks, work takes CPU time, or members change.
 *
 * A start and a fault may leave copies that differ, or another leader. So an operation is quiet if it begins when the
 * machines have had the plan's time to recover from their start, and ends before the first fault. It must have its key for
 * itself, and the operation before must have left everything in order.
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

/** Null if some messages take a random time. */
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
 * The operations of a key that met no other one, and no value whose time may have ended since it was written: whoever
 * finds that may have more to do.
 *
 * @param restUs how long messages of an operation may be under way after its end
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
      // Of writes at the same time either may have won.
      endsUs = isFree ? ownEndUs : Math.min(endsUs, ownEndUs);
    }
    freeFromUs = Math.max(freeFromUs, isSettled(operation) ? returnUs + restUs : Number.POSITIVE_INFINITY);
  }
  return alone;
}

/** Whether the replicas of the key soon agree on what came of it. */
function isSettled({ result, effect }: Operation): boolean {
  return result !== "indeterminate" && effect !== "loaded";
}

export function hasReplaced({ kind, result, effect }: Operation): boolean {
  return result === "ok" && (kind === "set" || kind === "delete" || effect === "wrote");
}
