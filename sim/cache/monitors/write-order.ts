import { type CacheRecord, isLive } from "../../../src/base/record.ts";
import { compareVersions, formatVersion } from "../../../src/base/version.ts";
import type { ClusterView } from "./cluster-view.ts";
import { authorOf, usedTwice } from "./versions.ts";
import { isFlushable } from "../../../src/base/key-names.ts";

/** What an operation did that has succeeded: a set and a delete replace what was there, and a touch keeps it. */
export type Change = "write" | "touch";

/**
 * Follows the sets, deletes and touches of one incarnation of a node. Each comes after everything that enough replicas had confirmed before it
 * began. And no load that has found nothing comes after a write that was acknowledged meanwhile.
 */
export interface WriteOrder {
  began(operation: string, key: string): void;
  /** Enough replicas have confirmed a record. Returns what is wrong, if anything. */
  confirmed(record: CacheRecord): string | null;
  /** A node holds the record. If it is a later write, it may take effect, and be forgotten, though no client ever hears of it. */
  held(record: CacheRecord): void;
  /** @param change null if it has changed nothing */
  ended(operation: string, change: Change | null): string | null;
}

/** A record ends by the monotonic clock of its writer. Those of two machines differ by their uptimes, which are less than a year. */
const APART_MS = 31_557_600_000;

export interface Times {
  /** Whether values end by monotonic clocks. */
  readonly isRelative: boolean;
  /** The time by which values end. */
  readonly nowMs: () => number;
}

/** @param epochNow that of this node */
export function createWriteOrder(
  view: ClusterView,
  { isRelative, nowMs }: Times,
  epochNow: () => number = () => 1,
): WriteOrder {
  /** What had been confirmed when the operation began, and what it has written last. */
  const underWay = new Map<
    string,
    { readonly before: CacheRecord | undefined; readonly epoch: number; written?: CacheRecord }
  >();

  function lostToLoad(key: string): string | null {
    // A flush leaves no record that would explain it.
    if (view.flushedIn > (view.acknowledgedSince.get(key) ?? 0) && isFlushable(key)) return null;
    const written = view.acknowledged.get(key);
    const newest = view.confirmed.get(key)?.record;
    // Nobody has written what a load follows that has found nothing.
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
      // Loads and touches have revisions.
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
