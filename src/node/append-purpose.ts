import { ENTRY, LOG_KEY } from "../base/key-names.ts";
import type { CacheRecord } from "../base/record.ts";
import { isDeletion } from "../base/records/record-bytes.ts";
import type { RecordMap } from "../base/records/record-map.ts";
import { onlyDeletes } from "../policies/multi-paxos/entries.ts";
import type { AppendPurpose } from "../storage/wal/disk.ts";

/**
 * A full disk keeps a reserve of space. Returns the reason why these records may use it, or null if they add
 * data and may not.
 */
export function purposeOf(records: readonly CacheRecord[], held: RecordMap): AppendPurpose | null {
  // An unfinished `multi-paxos` transaction blocks all later deletions, so its records may use the reserved
  // disk space as a deletion does.
  const entry = held.get(LOG_KEY);
  if (
    entry !== undefined &&
    entry.value !== null &&
    entry.version.counter === records.at(-1)?.version.counter
  )
    return "deletion";
  const values = records.filter(
    ({ key, value, operation }) =>
      value !== null &&
      !isDeletion({ key, value }) &&
      !(key === LOG_KEY && (operation === ENTRY.repeated || onlyDeletes(value))),
  );
  if (values.length === 0) return "deletion";
  return values.every(({ key, value }) => held.get(key)?.value === value) ? "renewal" : null;
}
