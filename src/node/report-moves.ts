import type { RecordLog } from "../storage/wal/record-log.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Knowledge } from "./knowledge.ts";

export function reportMoves(
  { self, membership }: Knowledge,
  log: RecordLog | null,
  emit: (event: CacheEvent) => void,
): void {
  let lastEpoch = membership.epoch;
  membership.onMove(({ epoch, members, previous }) => {
    if (epoch === lastEpoch) return;
    lastEpoch = epoch;
    emit({
      type: "cache.membership.changed",
      operation: null,
      epoch,
      members: members.map(({ id }) => id),
      previous: previous?.map(({ id }) => id) ?? null,
      isMember: members.some(({ id }) => id === self),
    });
    // Persist the new epoch, because the node must still reject requests from older epochs after a crash.
    log?.keepLife(() => {});
  });
}
