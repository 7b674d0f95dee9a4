/** What a node says of itself to every other one, whenever it changes: the whole of it, so that only the last one counts. */
import type { Configuration } from "../base/configuration.ts";
import type { Recovery } from "../storage/wal/recovery-files.ts";
import type { Said } from "./control-messages.ts";

/** One start of one node. The wire format calls the number of an incarnation `life`. */
export interface NodeIncarnation {
  readonly name: string;
  readonly life: number;
}

/** A proposal to begin a cluster, by the first by name of those who would form it: see `bootstrap.ts`. */
export interface Offer {
  /** Counted by its maker. */
  readonly number: number;
  readonly founders: readonly NodeIncarnation[];
}

export interface Acceptance extends NodeIncarnation {
  /** Of the offer. */
  readonly number: number;
}

/** What all nodes of a cluster must have in common. */
export interface Terms {
  /** Under its first name, which earlier releases compare with their own. */
  readonly policy: string;
  /** As the user named it, where that differs. Only for messages: it need not be the same. */
  readonly givenPolicy?: string;
  readonly replication: number;
  readonly ttlMode: string;
  readonly eviction: string;
}

/** How far a write-ahead log has got. Positions are ordered by incarnation, and then by sequence. */
export interface LogPosition {
  readonly incarnation: number;
  readonly sequence: number;
}

/** What a node remembers of the write-ahead log of a peer that is starting. */
export interface LogReport extends NodeIncarnation {
  readonly position: LogPosition;
  readonly hadIdentity: boolean;
}

/** Earlier releases may omit the optional fields. */
export interface Notice {
  /** The identity of the sender's cluster; null while it knows none. */
  readonly clusterId?: string | null;
  /** The configuration in a write-ahead log that the sender has not opened yet: see `check-log.ts`. Its stage is `seeking`. */
  readonly opening?: Configuration;
  /** The synced position of the sender's log, once that log has the cluster's identity. */
  readonly logPosition?: LogPosition | undefined;
  readonly logReports?: readonly LogReport[];
  /** A recovery whose values are not all imported yet. Null if the sender knows that its cluster's recovery is complete. */
  readonly recovery?: Recovery | null;
  /** Whether the sender has no write-ahead log. */
  readonly isInMemory?: boolean;
  /** In-memory members that the sender knows to have stopped: see `lost-members.ts`. */
  readonly lost?: readonly string[];
  /** The lost members whose address now belongs to another node, or has left the DNS. */
  readonly displaced?: readonly string[];
  /** Nothing is left of the cluster that the sender tried to join, so nobody should follow it there. */
  readonly isStranded?: boolean;
  /** Higher than in every notice before of the same incarnation. */
  readonly order: number;
  /** `seeking` belongs to no cluster yet, `leaving` votes on nothing any more. */
  readonly stage: "seeking" | "running" | "leaving";
  readonly offer: Offer | null;
  readonly accepted: Acceptance | null;
  /** The room or data centre that it fails with. */
  readonly zone: string | null;
  /** Null while seeking. */
  readonly configuration: Configuration | null;
  /** Who has begun the cluster, as long as anybody remembers. */
  readonly founders: readonly NodeIncarnation[];
  /** Whether it may vote on every key. */
  readonly hasCaughtUp: boolean;
  readonly terms: Terms;
  /** Where other nodes were met that are there. */
  readonly addresses: readonly string[];
  /** The members that it has a link to, and itself: see `replacement.ts`. Only with atomic transactions, and not from earlier releases. */
  readonly reached?: readonly string[];
  /** Former members whose place another node has taken: see `replacement.ts`. */
  readonly replaced?: readonly string[];
  /** Members whose last incarnation is over, and who are not back. */
  readonly gone: readonly string[];
  /** Incarnations of others than members that have ended lately. Earlier releases do not send them. */
  readonly ended?: readonly NodeIncarnation[];
  /** Whoever leaves, and everything that it held is here too. */
  readonly taken: readonly NodeIncarnation[];
}

const STAGES: ReadonlySet<unknown> = new Set(["seeking", "running", "leaving"]);

/** Null for what is none, as another release might send. */
export function noticeOf(said: Said): Notice | null {
  const { order, stage, terms, addresses, gone, ended = [], taken } = said;
  const isNotice =
    typeof order === "number" &&
    STAGES.has(stage) &&
    typeof terms === "object" &&
    [addresses, gone, ended, taken].every(Array.isArray);
  return isNotice ? (said as unknown as Notice) : null;
}
