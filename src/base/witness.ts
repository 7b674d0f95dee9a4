/**
 * For simulations: what nodes know, to be compared by somebody who sees all of them. Some mistakes show in no node alone, and a
 * client notices them only if it asks the right nodes at the right moment.
 */
import type { CacheRecord } from "./record.ts";
import type { Version } from "./version.ts";
import type { Votes } from "./votes.ts";
import type { Configuration, Owners } from "./configuration.ts";
import type { CacheState, NodeInfo } from "./state.ts";
import type { ReplyMessage, RequestMessage } from "./messages.ts";

type Records = CacheState["records"];

export interface Witness {
  /** Called by each part of a node with the functions that inspect it. */
  meet(insight: Insight): void;
  /** Notified of a record when enough replicas have confirmed that they hold it, or a newer one. No later read may miss it. */
  confirmed(record: CacheRecord): void;
  /** Called when a node holds another record of a key, or none any more. */
  changed(before: CacheRecord | undefined, after: CacheRecord | undefined): void;
  /** Called when a node looks at the record of a key for somebody. Where values are evicted, it goes later then. */
  used?(key: string): void;
  /** Called before a node evicts a value because a peer has evicted it, and is about to forget its version. */
  followsEviction?(key: string): void;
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
  /** Called when a node ignores a peer's request, since it has heard that nobody waits for an answer. */
  ignored(peer: string, request: RequestMessage): void;
  /** Notified of each request that arrives, before anything else. @param epoch that in which the peer has sent it */
  heard?(peer: string, request: RequestMessage, epoch: number): void;
  /** Notified of each answer that the node sends. */
  answers?(peer: string, reply: ReplyMessage): void;
  /** Called when a read asks only some of the replicas at first. */
  spared(asked: readonly string[], others: readonly string[]): void;
  /** Called when a transaction has failed, before the events of its operations. @param keys the keys of its write commands */
  transactionFailed?(operations: readonly string[], keys: readonly string[], tookMs: number): void;
  /** Called when a node is asked for an answer for which nobody waits. */
  asksInVain?(peer: string, type: string): void;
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
  /** Whether it waits for an answer to a request of that incarnation. */
  readonly awaits?: (request: Pick<RequestMessage, "incarnation" | "request">) => boolean;
  /** Up to which request of which incarnation of a peer it ignores requests. */
  readonly ignoredOf?: (peer: string) => Pick<RequestMessage, "incarnation" | "request"> | undefined;
  /** The members that it knows, and which keys it takes to be theirs. */
  readonly members?: () => {
    readonly configuration: Configuration;
    ownersOf(key: string): readonly string[];
  };
  /** By what it is bound as a voter on the next members. */
  readonly memberVotes?: () => Votes;
  /** Whose votes it has heard of, if it would vote on the next members before it has caught up. Otherwise null. */
  readonly earlyVoteAfter?: () => readonly string[] | null;
  /** How many of the incarnations that it knows it does not report to others, or does not go by. */
  readonly untoldLives?: () => number;
  /** The latest incarnation of a node that it has heard of. It ignores what earlier ones say. */
  readonly incarnationOf?: (node: string) => number;
  /** What it knows of another node. */
  readonly peerOf?: (node: string) => NodeInfo | undefined;
  /** Its near copy of a key, if it may serve that. */
  readonly nearCopyOf?: (key: string) => BackedCopy | undefined;
  /** What it would report to a peer about a key that the peer has a near copy of. Null if it has not heard of near copies there. */
  readonly watchOf?: (peer: string, key: string) => ReportedWatch | null;
  /** The lock that it holds, and until when it relies on it, by its monotonic clock. Null if it has not got the lock. */
  readonly heldLockOf?: (key: string) => { readonly token: number; readonly heldUntilMs: number } | null;
}

/** Where a node stands among the members. */
export interface Standing {
  /** The number of its present incarnation. It begins another one when others have declared the last one over. */
  readonly incarnation: number;
  readonly epoch: number;
  /** Whether members are changing. */
  readonly isChanging: boolean;
  /** Whether it has all that it may have forgotten. */
  readonly hasCaughtUp: boolean;
  readonly others: readonly string[];
  /** The highest counter of what it has forgotten, or has heard of being forgotten. */
  readonly forgotten: number;
  /** Up to which counter it takes everything for promised. */
  readonly promisedUpTo: number;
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
