/** Converts a node's records into the entries that the checkers compare across replicas. */
import {
  type CacheRecord,
  type CacheState,
  formatVersion,
  isForgotten,
  isLive,
  type TtlMode,
} from "../../../src/index.ts";
import type { Values } from "../../../src/storage/store/serializer.ts";
import { decodeStored } from "../../../src/storage/store/stored-value.ts";
import { namedKeyOf } from "../../../src/base/key-names.ts";
import type { ReplicaEntry } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { type Fault, kindOfFault } from "../../engine/world/faults/index.ts";
import { isSequence } from "../../engine/world/faults/sequence.ts";
import { storedKeyOf } from "./protocols.ts";
import { knownFaults } from "./uses.ts";

/**
 * The cache tolerates message delays of up to this fraction of the grace period for which it keeps
 * tombstones. The times at which replicas purge a record may therefore differ by as much.
 */
const ENDING_SHARE = 1 / 8;

interface Ends {
  readonly graceMs: number;
  readonly clockSkewMs: number;
  readonly ttlMode: TtlMode;
  /**
   * Whether replicas purge tombstones before the grace period ends. See `forgetsEarly` in
   * `cache-settings.ts`.
   */
  readonly forgetsEarly: boolean;
}

export function replicasOf(
  plan: Pick<Plan, "protocol">,
  state: CacheState,
  nowMs: number,
  { graceMs, clockSkewMs, ttlMode, forgetsEarly }: Ends,
  fingerprintOf: (record: CacheRecord) => string,
  { decode }: Pick<Values, "decode">,
): ReplicaEntry[] {
  const entries: ReplicaEntry[] = [];
  const endingMs = nowMs + graceMs * ENDING_SHARE;
  for (const held of state.records.values()) {
    // Treat an expired value as already freed, because replicas free it at different times.
    const hasExpired = held.value !== null && !isLive(held, nowMs);
    const record = hasExpired ? { ...held, value: null } : held;
    // The cache treats a record as absent once its grace period is over, even before it is removed.
    if (isForgotten(record, nowMs, graceMs)) continue;
    const named = namedKeyOf(record.key);
    // Skip records that do not belong to the plan's keys. Other test operations may store keys with the same
    // names elsewhere, and the "groups" protocol stores the plan's keys under other names.
    if (named === null || plan.protocol === "groups" || storedKeyOf(plan, named.key) !== record.key) continue;
    const json = record.value === null ? null : decodeStored(record.value).json;
    const value = json === null ? null : decode<string>(json);
    const entry = {
      key: named.key,
      fingerprint: fingerprintOf(record),
      value,
      ...(ttlMode === "relative" && value !== null && { remainingMs: record.expireAtMs - nowMs }),
    };
    const isEnding =
      record.value === null
        ? hasExpired || forgetsEarly || isForgotten(record, endingMs, graceMs)
        : !isLive(record, nowMs + clockSkewMs);
    entries.push(isEnding ? { ...entry, isEnding } : entry);
  }
  return entries.sort((a, b) => (a.key < b.key ? -1 : 1));
}

/**
 * Whether all copies of a write must have the same expiry time. With relative TTLs, each machine has its own.
 * And a node that restarts from its log shortens its copies by the steps that its wall clock was set back.
 */
export function haveSameExpiry(plan: Plan, ttlMode: TtlMode, hasLog: boolean): boolean {
  const movesWallClock = (fault: Fault): boolean =>
    isSequence(fault)
      ? fault.actions.some((action) => action.do === "clock")
      : kindOfFault(fault).clockFault?.(fault).aheadUs !== undefined;
  return ttlMode !== "relative" && !(hasLog && knownFaults(plan).some(movesWallClock));
}

/** Returns a record's text for comparing replicas. */
export function fingerprint({ version, value, expireAtMs }: CacheRecord, hasExpiry: boolean): string {
  const content = `${formatVersion(version)} ${value ?? "deleted"}`;
  return hasExpiry ? `${content} until ${expireAtMs}` : content;
}
