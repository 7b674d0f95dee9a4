import type { CacheErrorCode, WireErrorKind } from "../errors.ts";

/** Why a frame was thrown away. */
export type RejectedFrameKind = WireErrorKind | "unknown-node" | "former-life";

/** The counters of the write-ahead log. */
export interface DiskCounts {
  /** Appends to the write-ahead log that were rejected because the disk was full. */
  readonly refused: number;
  /** Writes, syncs and rewrites of the log that failed for a reason other than a full disk. */
  readonly failures: number;
  /** How often the log was rewritten, because it had grown or after a failure. */
  readonly rewrites: number;
  /** Why the node cannot write at the moment. Absent while it can. */
  readonly problem?: "full" | "failed";
  /** The disk's error message, while there is a problem. */
  readonly error?: string;
}

/** Data that a node dropped although it was not deleted, expired or evicted. */
export interface Discard {
  /**
   * - `damaged-log`: the write-ahead log was damaged, so its values may have been outdated.
   * - `lost-majority`: too few replicas kept their data to know the latest values.
   * - `superseded`: the cluster went on without this incarnation of the node.
   * - `fenced`: the node missed several membership changes, so the others may have forgotten what replaced
   *   its records.
   * - `other-cluster`: the data belonged to another cluster.
   * - `outdated-log`: the write-ahead log was an older copy of the node's own log.
   */
  readonly reason:
    "damaged-log" | "lost-majority" | "superseded" | "fenced" | "other-cluster" | "outdated-log";
  /** How many records were dropped. For a damaged log, only the readable ones count. */
  readonly records: number;
  /** An explanation for the operator. */
  readonly detail: string;
}

/** The counters of `getOrLoad`. */
export interface LoadingCounts {
  /** Hits whose value was due for a refresh. */
  readonly stale: number;
  /** Misses for which the loader had recently reported that there is no value. */
  readonly negatives: number;
  /** Successful loads, including refreshes of stale values. */
  readonly loads: number;
  readonly loadErrors: number;
  /** Loads that never ran because of `limits.loadsMax`. Absent until there is one. */
  readonly shed?: number;
  /** Loads whose value was too large to store, or could not be encoded. Absent until there is one. */
  readonly unstorable?: number;
}

/** One node's failover counters, for a policy with primaries. */
export interface FailoverCounts {
  /** Keys that this node took over. */
  readonly takeovers: number;
  /** Keys that another node took over from this node. */
  readonly deposed: number;
  /** Writes that this node had acknowledged and its successors did not have. */
  readonly writesLost: number;
}

/** The counters of a cache. `hits + misses + getErrors` is the number of gets that have ended. */
export interface Statistics {
  readonly hits: number;
  readonly misses: number;
  /** Gets that ended in an error. */
  readonly getErrors: number;
  /** Sets, deletes and touches that were acknowledged. */
  readonly writes: number;
  /** Sets, deletes and touches that ended in an error, whether or not they may have happened. */
  readonly writeErrors: number;
  /** Records evicted to free capacity. */
  readonly evictions: number;
  /** Records dropped because they had expired. */
  readonly expirations: number;
  /** All rejected or failed calls by kind, including those with invalid arguments. */
  readonly failures: Readonly<Partial<Record<CacheErrorCode | "unexpected", number>>>;
  readonly rejectedFrames: Readonly<Partial<Record<RejectedFrameKind, number>>>;
  /** Entries that the audit log rejected. */
  readonly journalErrors: number;
  /** The counters of `getOrLoad`. Absent until a loader has been used. */
  readonly loading?: LoadingCounts | undefined;
  /** Writes rejected because their timestamps were ahead of this node's clock. Absent until there is one. */
  readonly stampsAhead?: number | undefined;
  /** The counters of the write-ahead log. Absent if the node has none. */
  readonly disk?: DiskCounts | undefined;
  /** How often this node has discarded data, and the latest occasion. Absent until it has. */
  readonly discards?: number | undefined;
  readonly lastDiscard?: Discard | undefined;
  /** Compare-and-sets that did not find the expected version. Absent until there is one. */
  readonly conflicts?: number | undefined;
  /**
   * Unexpected exceptions from the policy, in a request handler or an operation. Absent until there is one.
   */
  readonly policyErrors?: number | undefined;
  /** The failover counters. Absent until a key has been taken over. */
  readonly failover?: FailoverCounts | undefined;
}

/** A snapshot of the counters, with figures derived from them and from the node's state. */
export interface StatisticsReport extends Omit<Statistics, "failures"> {
  /** Gets, sets and deletes that ended in an error. */
  readonly failures: number;
  readonly failuresByKind: Statistics["failures"];
  /** The share of hits, including near copy hits, among all hits and misses. 0 before the first read. */
  readonly hitRate: number;
  /** The number of stored records, including tombstones and expired ones. */
  readonly cacheSize: number;
  /** The number of peers. `healthyNodes` counts the healthy ones among them. */
  readonly nodeCount: number;
  readonly healthyNodes: number;
}

export const NO_STATISTICS: Statistics = {
  hits: 0,
  misses: 0,
  getErrors: 0,
  writes: 0,
  writeErrors: 0,
  evictions: 0,
  expirations: 0,
  failures: {},
  rejectedFrames: {},
  journalErrors: 0,
};

/** Returns a mutable copy. The fields are listed because a spread is several times slower. */
export function copyOfStatistics(stats: Statistics): {
  -readonly [Name in keyof Statistics]: Statistics[Name];
} {
  return {
    hits: stats.hits,
    misses: stats.misses,
    getErrors: stats.getErrors,
    writes: stats.writes,
    writeErrors: stats.writeErrors,
    evictions: stats.evictions,
    expirations: stats.expirations,
    failures: stats.failures,
    rejectedFrames: stats.rejectedFrames,
    journalErrors: stats.journalErrors,
    loading: stats.loading,
    stampsAhead: stats.stampsAhead,
    disk: stats.disk,
    discards: stats.discards,
    lastDiscard: stats.lastDiscard,
    conflicts: stats.conflicts,
    policyErrors: stats.policyErrors,
    failover: stats.failover,
  };
}

export const NO_LOADING_COUNTS: LoadingCounts = { stale: 0, negatives: 0, loads: 0, loadErrors: 0 };
export const NO_FAILOVER_COUNTS: FailoverCounts = { takeovers: 0, deposed: 0, writesLost: 0 };
export const NO_DISK_COUNTS: DiskCounts = { refused: 0, failures: 0, rewrites: 0 };

export function hitRateOf({ hits, misses }: Pick<Statistics, "hits" | "misses">, nearHits = 0): number {
  const found = hits + nearHits;
  return found === 0 ? 0 : found / (found + misses);
}
