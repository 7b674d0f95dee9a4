/**
 * For simulations: what nodes know, to be compared by somebody who sees all of them. Some mistakes show in no node alone, and a
 * client notices them only if it asks the right nodes at the right moment.
 */
import type { CacheRecord } from "./record.ts";
import type { Version } from "./version.ts";
import type { Configuration, Owners } from "./configuration.ts";
import type { CacheState } from "./state.ts";

type Records = CacheState["records"];

export interface Witness {
  /** Called by each part of a node with the functions that inspect it. */
  meet(insight: Insight): void;
  /** Notified of a record when enough replicas have confirmed that they hold it, or a newer one. No later read may miss it. */
  confirmed(record: CacheRecord): void;
  /** Called when a node holds another record of a key, or none any more. */
  changed(before: CacheRecord | undefined, after: CacheRecord | undefined): void;
  /**
   * Called when a node begins to compare what it holds with a peer. Returns what to call when it is done, and has everything that the
   * peer held then. If the peer did not name everything, it may lack something.
   */
  compares(peer: string): (isNamed: boolean) => void;
  /**
   * Called when a node begins to take over all that a peer holds and knows now. Returns what to call when it has done so.
   * @param goesOn whether it begins again, and is done later, if members change meanwhile; otherwise it is never done then
   */
  takesOver(peer: string, goesOn?: boolean): () => void;
  /** Called when a transaction has failed, before the events of its operations. @param keys the keys of its write commands */
  transactionFailed?(operations: readonly string[], keys: readonly string[], tookMs: number): void;
}

/** Answers at any time, and changes nothing. */
export interface Insight {
  /** What it would say of a key as one of its replicas. Null if it would say nothing. */
  readonly voteOn?: (key: string) => Vote | null;
  /** What it holds of a key, whether it may vote or not. */
  readonly heldOf?: (key: string) => CacheRecord | undefined;
  /** All that it holds now. */
  readonly held?: () => Records;
  readonly standing?: () => Standing;
  /** The members that it knows, and which keys it takes to be theirs. */
  readonly members?: () => {
    readonly configuration: Configuration;
    ownersOf(key: string): readonly string[];
  };
  /** Its near copy of a key, if it may serve that. */
  readonly nearCopyOf?: (key: string) => BackedCopy | undefined;
  /** What it would report to a peer about a key that the peer has a near copy of. Null if it has not heard of near copies there. */
  readonly watchOf?: (peer: string, key: string) => ReportedWatch | null;
}

/** Where a node stands among the members. */
export interface Standing {
  /** The number of its present incarnation. It begins another one when others have declared the last one over. */
  readonly incarnation: number;
  readonly epoch: number;
  /** Whether members are changing. */
  readonly isChanging: boolean;
}

export interface BackedCopy {
  readonly version: Version;
  /** By its monotonic clock. */
  readonly untilMs: number;
}

export interface ReportedWatch {
  /** The incarnation of this node, and the number of the channel in it. */
  readonly life: number;
  readonly channel: number;
  /** How many notifications it has sent the peer. */
  readonly sequence: number;
  /** Whether it notifies the peer when the key changes. */
  readonly isWatched: boolean;
}

export interface Vote {
  /** The configuration in which it votes. */
  readonly epoch: number;
  readonly owners: Owners;
  readonly record: CacheRecord | null;
  /** If it holds no record: it has forgotten no version with a higher counter. */
  readonly forgotten: number;
  /** The same for all its incarnations, as a writer hears it. */
  readonly forgottenEver?: number;
}
