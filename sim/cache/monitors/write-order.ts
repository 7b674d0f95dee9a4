import { type CacheRecord, isLive } from "../../../src/base/record.ts";
import { compareVersions, formatVersion } from "../../../src/base/version.ts";
import type { ClusterView } from "./cluster-view.ts";
import { authorOf, usedTwice } from "./versions.ts";
import { isFlushable } from "../../../src/base/key-names.ts";

/**
 * The effect of a successful operation: a set or delete is a "write" that replaces the value, and a "touch"
 * keeps it.
 */
export type WriteEffect = "write" | "touch";

/**
 * Checks the version order of the sets, deletes and touches of one incarnation of a node. Each must be
 * ordered after everything that a quorum had acknowledged before it began. A load that found no record must
 * not be ordered after a concurrently acknowledged write.
 */
export interface WriteOrder {
  began(operation: string, key: string): void;
  /** Called when a quorum has acknowledged a record. Returns a violation or null. */
  confirmed(record: CacheRecord): string | null;
  /**
   * Called when a node stores a record. This is tracked because a write may take effect and be purged without
   * any client learning of it.
   */
  held(record: CacheRecord): void;
  /** @param change null if the operation changed nothing */
  ended(operation: string, change: WriteEffect | null): string | null;
}

/**
 * One year: an upper bound on the difference between two machines' monotonic clocks, because uptimes are
 * shorter. With relative TTLs, expiry times are based on those clocks.
 */
const APART_MS = 31_557_600_000;

export interface ExpiryClock {
  /** Whether expiry times refer to monotonic clocks. */
  readonly isRelative: boolean;
  /** Reads the clock that decides when values expire. */
  readonly nowMs: () => number;
}

export function createWriteOrder(
  view: ClusterView,
  { isRelative, nowMs }: ExpiryClock,
  epochNow: () => number = () => 1,
): WriteOrder {
  /**
   * For each running operation, the newest acknowledged record at its start and the last record that it
   * wrote.
   */
  const underWay = new Map<
    string,
    { readonly before: CacheRecord | undefined; readonly epoch: number; written?: CacheRecord }
  >();

  function lostToLoad(key: string): string | null {
    // Report nothing if a flush of the whole cluster happened after the write began, because it may have
    // deleted the write without leaving a tombstone.
    if (view.flushedIn > (view.acknowledgedSince.get(key) ?? 0) && isFlushable(key)) return null;
    const written = view.acknowledged.get(key);
    const newest = view.confirmed.get(key)?.record;
    // Continue only if the newest record comes from a load that found nothing. Only such a version has an
    // empty node name.
    if (written === undefined || newest?.version.node !== "") return null;
    if (!isLive(written, nowMs() + (isRelative ? APART_MS : 0))) return null;
    if (compareVersions(newest.version, written.version) < 0) return null;
    return `a load that had found nothing replaced ${formatVersion(written.version)} of "${key}"`;
  }

  return {
    began: (operation, key) =>
      void underWay.set(operation, { before: view.confirmed.get(key)?.record, epoch: epochNow() }),
    confirmed(record) {
      const author = underWay.get(authorOf(record));
      if (author === undefined) return lostToLoad(record.key);
      author.written = record;
      return usedTwice(view, record, isRelative) ?? lostToLoad(record.key);
    },
    held({ key, version }) {
      const written = view.acknowledged.get(key);
      // Ignore records that come from a load or a TTL extension (touch), which are the ones whose version has
      // a `revision`.
      if (written === undefined || version.revision !== undefined) return;
      if (compareVersions(version, written.version) > 0) view.acknowledged.delete(key);
    },
    ended(operation, change) {
      const { before, written, epoch = 0 } = underWay.get(operation) ?? {};
      underWay.delete(operation);
      if (change === null || written === undefined) return null;
      const { key, version } = written;
      const last = view.acknowledged.get(key);
      const isWrite = change === "write";
      if (isWrite && (last === undefined || compareVersions(version, last.version) > 0)) {
        view.acknowledged.set(key, written);
        view.acknowledgedSince.set(key, epoch);
      }
      if (before === undefined || compareVersions(version, before.version) > 0) {
        return isWrite ? lostToLoad(key) : null;
      }
      const newer = formatVersion(before.version);
      return `a write of "${key}" got the version ${formatVersion(version)}, and ${newer} had been confirmed before it began`;
    },
  };
}
