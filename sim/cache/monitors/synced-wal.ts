/**
 * What the disk has of a journal, whenever the machine crashes. A node may rely on that and on nothing else, so it can be
 * compared with what the node holds and says at any time, and no crash has to come at the right moment.
 */
import { tapped } from "../../../src/base/iterables.ts";
import type { CacheRecord, CacheState, Disk } from "../../../src/index.ts";
import { createLogFormat, type IncarnationState } from "../../../src/storage/wal/log-format.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";
import { isNewer } from "../../../src/base/record.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import { onEnd, type Report, wrapped } from "./watching.ts";

export interface SafeJournal {
  /** The same disk, with which this hears. */
  readonly disk: Disk;
  /** What a node has found when it started. */
  found(log: Pick<FoundLog, "life" | "records">): void;
  /** The last incarnation that is safe; null before there is one. */
  life(): IncarnationState | null;
  gauges(held: CacheState["records"]): readonly Gauge[];
}

/** What was added to the file and is not safe yet. */
interface Piece {
  readonly bytes: Uint8Array;
  isThere: boolean;
}

export function watchSafeJournal(disk: Disk): SafeJournal {
  const format = createLogFormat();
  let records = new Map<string, CacheRecord>();
  let life: IncarnationState | null = null;
  const pieces = new Set<Piece>();
  /** After a failed sync nothing becomes safe until the file is replaced. */
  let isDoubtful = false;

  function take(bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length;) {
      const size = format.sizeAt(bytes, start);
      const entry = typeof size === "number" ? format.entryAt(bytes, start, size) : null;
      if (entry === null || typeof size !== "number") return;
      start += size;
      if (entry.type === "life") ({ life } = entry);
      else if (entry.type !== "entries") {
        const { record } = entry;
        const before = records.get(record.key);
        if (before === undefined || !isNewer(before, record)) records.set(record.key, record);
      }
    }
  }

  /** Hears how the work ended before whoever asked for it, and changes nothing of when they hear. */

  function add(bytes: Uint8Array, work: Promise<void>): Promise<void> {
    const piece: Piece = { bytes, isThere: false };
    pieces.add(piece);
    return onEnd(work, (isDone) => {
      piece.isThere = isDone;
      if (!isDone) pieces.delete(piece);
    });
  }

  const appendFirst = disk.appendFirst?.bind(disk);
  return {
    disk: {
      read: (offset, bytesMax) => disk.read(offset, bytesMax),
      append: (bytes, purposeOf) => add(bytes, disk.append(bytes, purposeOf)),
      reserve: disk.reserve,
      ...(appendFirst && { appendFirst: (bytes) => add(bytes, appendFirst(bytes)) }),
      sync() {
        const before = [...pieces];
        return onEnd(disk.sync(), (isDone) => {
          if (!isDone) isDoubtful = true;
          if (isDoubtful) return;
          for (const piece of before) if (piece.isThere && pieces.delete(piece)) take(piece.bytes);
        });
      },
      replace(parts) {
        const before = [...pieces];
        const written: Uint8Array[] = [];
        const noted = tapped(parts, (part) => written.push(part));
        return onEnd(disk.replace(noted), (isDone) => {
          if (!isDone) return;
          for (const piece of before) pieces.delete(piece);
          isDoubtful = false;
          records = new Map();
          for (const part of written) take(part);
        });
      },
    },
    found(log) {
      records = new Map(log.records);
      ({ life } = log);
    },
    life: () => life,
    gauges(held) {
      let level = 0;
      for (const record of held.values()) {
        const safe = records.get(record.key);
        if (safe === undefined || isNewer(record, safe)) level++;
      }
      return [{ name: "records that its journal lacks", level, max: 0 }];
    },
  };
}

/**
 * A promise that is sent before the disk has it does harm only if the machine crashes at that moment. This needs no crash.
 * The same policy, which reports a promise that counts as kept while the disk reports a lower one.
 */
export function promisingSafely(policy: Policy, safe: Pick<SafeJournal, "life">, report: Report): Policy {
  return wrapped(policy, (kit) =>
    policy.create({
      ...kit,
      keepPromise: (counter, done) =>
        kit.keepPromise(counter, () => {
          const { promised = 0 } = safe.life() ?? {};
          if (promised < counter)
            report(`${kit.self} promised ${counter}, and its disk has promises up to ${promised}`);
          done();
        }),
    }),
  );
}
