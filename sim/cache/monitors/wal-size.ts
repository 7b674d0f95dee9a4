/** Checks that a node's write-ahead log stays within its size bound. */
import { tapped } from "../../../src/base/iterables.ts";
import type { Gauge } from "../../engine/contract/counter-log.ts";
import type { Disk } from "../../../src/index.ts";
import { onEnd } from "./watching.ts";

/**
 * The log must be compacted when it exceeds this multiple of its size after the last compaction, plus the
 * slack.
 */
const GROWTH_MAX = 2;
/**
 * The syncs allowed on an oversized log. The sync that exceeds the bound starts a compaction, and one more
 * may be in flight.
 */
const LATE_SYNCS_MAX = 2;

export interface JournalWatch {
  /** The wrapped disk through which this monitor sees the log's writes. */
  readonly disk: Disk;
  readonly gauges: () => readonly Gauge[];
}

/** @param slackBytes the number of bytes by which the log may always exceed its live data */
export function watchJournal(disk: Disk, slackBytes: number): JournalWatch {
  /** The file that new appends go to. A compaction begins a new one. */
  let file = { bytes: 0 };
  /** The bytes of pending appends, which may still fail on a full disk. */
  let unsureBytes = 0;
  /** The log's size after the last compaction, or after the last one that failed on a full disk. */
  let bytesBefore = Number.POSITIVE_INFINITY;
  let isReplacing = false;
  let lateSyncs = 0;
  let lateSyncsMax = 0;

  function append(added: Uint8Array, work: Promise<void>): Promise<void> {
    const target = file;
    target.bytes += added.length;
    unsureBytes += added.length;
    return onEnd(work, (isDone) => {
      unsureBytes -= added.length;
      if (!isDone) target.bytes -= added.length;
    });
  }

  const appendFirst = disk.appendFirst?.bind(disk);
  const watched: Disk = {
    read: (offset, bytesMax) => disk.read(offset, bytesMax),
    append: (added, purposeOf) => append(added, disk.append(added, purposeOf)),
    reserve: disk.reserve,
    ...(appendFirst && { appendFirst: (added) => append(added, appendFirst(added)) }),
    sync() {
      const before = lateSyncs;
      return onEnd(disk.sync(), (isDone) => {
        if (!isDone || isReplacing || file.bytes - unsureBytes <= bytesBefore * GROWTH_MAX + slackBytes)
          return;
        // Count from the value at the start of this sync, so that concurrent syncs count as one.
        lateSyncs = Math.max(lateSyncs, before + 1);
        lateSyncsMax = Math.max(lateSyncsMax, lateSyncs);
      });
    },
    replace(parts) {
      const oldFile = file;
      let writtenBytes = 0;
      const counted = tapped(parts, ({ length }) => (writtenBytes += length));
      isReplacing = true;
      file = { bytes: 0 };
      lateSyncs = 0;
      return onEnd(disk.replace(counted), (isDone) => {
        // A failed compaction abandons what it wrote, and the log continues in the old file.
        file.bytes += isDone ? writtenBytes : oldFile.bytes;
        bytesBefore = file.bytes;
        isReplacing = false;
      });
    },
  };
  return {
    disk: watched,
    gauges: () => [{ name: "syncs of a journal that is too long", level: lateSyncsMax, max: LATE_SYNCS_MAX }],
  };
}
