/**
 * Lets a simulation compare the internal state of all nodes. Some bugs show on no single node, and a client
 * notices them only if it reads the right nodes at the right moment.
 */
import type { CacheRecord } from "./record.ts";
import type { Version } from "./version.ts";
import type { Configuration, Owners } from "./configuration.ts";
import type { CacheState } from "./state.ts";

type Records = CacheState["records"];

export interface Witness {
  /**
   * Each component of a node calls this to register the functions that let the simulator inspect its state.
   */
  meet(insight: Insight): void;
  /** Called when a quorum has acknowledged the record or a newer one. No later read may miss it. */
  confirmed(record: CacheRecord): void;
  /** Called when a node adds, replaces or removes a record. */
  changed(before: CacheRecord | undefined, after: CacheRecord | undefined): void;
  /**
   * Called when a node starts an anti-entropy round with a peer. Returns a function to call once the node has
   * fetched all differing records. Its argument `isNamed` is false if the peer's list of differences was
   * truncated.
   */
  compares(peer: string): (isNamed: boolean) => void;
  /**
   * Called when a node starts to copy everything that a peer holds now. Returns a function to call when the
   * copy is complete.
   * @param goesOn true if the copy restarts after a membership change, and false if it is abandoned then
   */
  takesOver(peer: string, goesOn?: boolean): () => void;
  /**
   * Called when a transaction has failed, before the events of its operations.
   * @param keys the keys of its write commands
   */
  transactionFailed?(operations: readonly string[], keys: readonly string[], tookMs: number): void;
}

/** Read-only views of a node's state, which may be called at any time. */
export interface Insight {
  /**
   * Returns the response that the node would give as a replica if it were asked for this key, or null if it
   * would not respond.
   */
  readonly voteOn?: (key: string) => Vote | null;
  /**
   * Returns the node's record of a key, even if the node is still catching up and does not count towards
   * quorums.
   */
  readonly heldOf?: (key: string) => CacheRecord | undefined;
  /** Returns all records that the node holds. */
  readonly held?: () => Records;
  readonly standing?: () => Standing;
  /** Returns the node's view of the membership and of key placement. */
  readonly members?: () => {
    readonly configuration: Configuration;
    ownersOf(key: string): readonly string[];
  };
  /** Returns the node's near copy of a key, if it may be served. */
  readonly nearCopyOf?: (key: string) => BackedCopy | undefined;
  /**
   * Returns what this replica tracks in order to invalidate a peer's locally cached value of a key. Null if
   * it has no invalidation channel to that peer.
   */
  readonly watchOf?: (peer: string, key: string) => ReportedWatch | null;
}

export interface Standing {
  /**
   * The node's current incarnation number. A node starts a new incarnation if its peers have declared it
   * dead.
   */
  readonly incarnation: number;
  readonly epoch: number;
  readonly isChanging: boolean;
}

export interface BackedCopy {
  readonly version: Version;
  /**
   * The time after which the node may no longer serve its locally cached value, on the node's monotonic
   * clock.
   */
  readonly untilMs: number;
}

export interface ReportedWatch {
  /** The replica's incarnation. */
  readonly life: number;
  readonly channel: number;
  /** The number of invalidations sent to the peer. */
  readonly sequence: number;
  /** Whether the replica notifies the peer when the key changes. */
  readonly isWatched: boolean;
}

export interface Vote {
  /** The membership epoch in which the replica votes. */
  readonly epoch: number;
  readonly owners: Owners;
  readonly record: CacheRecord | null;
  /** If there is no record: the highest version counter that the replica may have garbage collected. */
  readonly forgotten: number;
  /**
   * Like `forgotten`, but including the records that the replica purged before it last restarted. The replica
   * reports this counter when it responds to a write.
   */
  readonly forgottenEver?: number;
}
