/** Compares how long the journal of a node gets with how long it may get. */
import { tapped } from "../../../src/base/iterables.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Disk } from "../../../src/index.ts";
import { onEnd } from "./watching.ts";

/** The journal is rewritten when it is longer than this many times what it was after it was rewritten last, and the slack. */
const GROWTH_MAX = 2;
/** The sync that makes it too long begins a rewrite. Another one may have been under way. */
const LATE_SYNCS_MAX = 2;

export interface JournalWatch {
  /** The same disk, with which this watch hears. */
  readonly disk: Disk;
  readonly gauges: () => readonly Gauge[];
}

/** @param slackBytes how much longer than its live part the journal may always be */
export function watchJournal(disk: Disk, slackBytes: number): JournalWatch {
  let bytes = 0;
  /** Those of them for which there may be no room. */
  let unsureBytes = 0;
  /** Of the journal when it was rewritten last, or when there was no room for that. */
  let bytesBefore = Number.POSITIVE_INFINITY;
  let isReplacing = false;
  let lateSyncs = 0;
  let lateSyncsMax = 0;

  const counted = (parts: Iterable<Uint8Array>): Iterable<Uint8Array> =>
    tapped(parts, ({ length }) => (bytes += length));

  function append(added: Uint8Array, work: Promise<void>): Promise<void> {
    bytes += added.length;
    unsureBytes += added.length;
    return onEnd(work, (isDone) => {
      unsureBytes -= added.length;
      if (!isDone) bytes -= added.length;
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
        if (!isDone || isReplacing || bytes - unsureBytes <= bytesBefore * GROWTH_MAX + slackBytes) return;
        // Those that were asked for together may end together, and count once.
        lateSyncs = Math.max(lateSyncs, before + 1);
        lateSyncsMax = Math.max(lateSyncsMax, lateSyncs);
      });
    },
    replace(parts) {
      const before = bytes;
      isReplacing = true;
      bytes = 0;
      lateSyncs = 0;
      return onEnd(disk.replace(counted(parts)), (isDone) => {
        if (!isDone) bytes += before;
        bytesBefore = bytes;
        isReplacing = false;
      });
    },
  };
  return {
    disk: watched,
    gauges: () => [{ name: "syncs of a journal that is too long", level: lateSyncsMax, max: LATE_SYNCS_MAX }],
  };
}
