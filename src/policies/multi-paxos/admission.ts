/**
 * Admission control. A write that no quorum can store would block all later ones, so the leader checks
 * capacity before it appends.
 */
import type { CacheRecord } from "../../base/record.ts";
import { bytesOf, type Content, isDeletion, isLarger } from "../../base/records/record-bytes.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import type { EntryCapacity } from "../../storage/store/capacity.ts";
import type { Command, CurrentRecords, Job } from "./commands.ts";
import type { Log } from "./log.ts";

/**
 * - `ask-quorum`, `ask-all`: the followers' status may be out of date, so refresh it before rejecting the
 *   write.
 * - `hand-over`: only the leader lacks capacity, so another replica should lead.
 */
type Admission = "admit" | "reject" | "ask-quorum" | "ask-all" | "hand-over";

/**
 * A transaction entry has space for `perKey` client sessions for each key, plus `extra` that all keys share.
 */
const ENTRY_SESSIONS = { perKey: 4, extra: 1024 };

export function admitWrite(
  kit: PolicyKit,
  log: Log,
  job: Job,
  record: CacheRecord,
  current: CacheRecord | null,
): Admission {
  const { store, membership } = kit;
  // Treat the leader as full only if nodes hold different keys. Otherwise they all fill up together, and
  // another leader would not help.
  const isLeaderFull =
    membership.commonOwners === null && store.isFull() && store.fits(record) && !store.hasRoomFor(record);
  const isOnlyLeaderFull = isLeaderFull && log.followers.haveCapacityWithoutLeader();
  const areFollowersFull = followersLackCapacity(log, record, current);
  if (job.hasFreshStatus !== true && (isLeaderFull || areFollowersFull))
    return isLeaderFull && !isOnlyLeaderFull ? "ask-all" : "ask-quorum";
  // If only the leader is full, it first uses the reserve capacity beyond its limits, as a full follower
  // would. Once that is used up, another replica should lead.
  if (isOnlyLeaderFull) return store.wants(record) ? "admit" : "hand-over";
  if (job.command.kind === "expire") return "admit";
  const fits = isDeletion(record) ? store.wants(record) : !areFollowersFull && hasCapacity(kit, record);
  return fits ? "admit" : "reject";
}

/** @param characters the estimated size of the transaction's entry */
export function admitTransaction(
  kit: PolicyKit,
  log: Log,
  parts: readonly Command[],
  current: CurrentRecords,
  characters: number,
): EntryCapacity {
  let newKeys = 0;
  let extraSessions = 0;
  for (let index = 0; index < parts.length; index++) {
    const part = parts[index] as Command;
    const before = current[index] ?? null;
    extraSessions += Math.max(0, (before?.changes?.length ?? 0) - ENTRY_SESSIONS.perKey);
    if (part.value === null) continue;
    if (followersLackCapacity(log, part, before) || !hasCapacity(kit, part)) return "full";
    if (before === null) newKeys++;
  }
  if (extraSessions > ENTRY_SESSIONS.extra) return "small";
  const keys = newKeys === 0 ? 0 : newKeys + log.countUnstored();
  const entry = { keys: parts.length, bytes: characters };
  // Counting UTF-8 bytes is slow, so first try the upper bound of three for each character.
  if (kit.store.roomForEntry({ keys, bytes: 3 * characters }, entry) === "enough") return "enough";
  let bytes = 0;
  for (const [index, part] of parts.entries())
    if (part.value !== null) bytes += bytesOf(part) - bytesOf(current[index] ?? undefined);
  return kit.store.roomForEntry({ keys, bytes }, entry);
}

function followersLackCapacity({ followers }: Log, record: Content, current: CacheRecord | null): boolean {
  if (isDeletion(record)) return false;
  if (current === null) return followers.lackCapacityFor("new-key");
  return followers.lackCapacityFor("larger-value") && isLarger(record, current);
}

/**
 * Whether the store can take the record. While the store is not full, a size check is enough, which avoids
 * looking up the key.
 */
function hasCapacity({ store }: PolicyKit, record: Content): boolean {
  return store.isFull() ? store.hasRoomFor(record) : store.fits(record);
}
