import type { Fence } from "../replication/membership/fence.ts";
import type { Journal } from "@phyxius/journal";
import type { Background } from "../replication/repair/start.ts";
import type { CacheRecord } from "../base/record.ts";
import type { FailStop } from "../base/fail-stop.ts";
import type { Reconfiguration } from "../replication/membership/reconfiguration.ts";
import type { FollowChanges } from "../operations/follow-changes.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Subscriptions } from "../base/observe/subscriptions.ts";
import type { PolicyCard, PolicyPromise } from "../policies/policy.ts";
import type { Hints } from "../replication/quorum/hints.ts";
import type { OperationHost } from "../operations/host.ts";
import type { Flusher } from "./flush.ts";
import type { DropAll } from "./drop-all.ts";

export type ReplacedListener = (held: CacheRecord, next: CacheRecord) => void;

/** One node of the cluster, put together. */
export interface CacheNode extends OperationHost {
  readonly journal: Journal<CacheEvent>;
  readonly promises: readonly PolicyPromise[];
  readonly hints: Hints;
  readonly followChanges: FollowChanges;
  /** Sets the one listener that hears of each record that takes the place of another. */
  readonly onReplaced: (listener: ReplacedListener | null) => void;
  /** How many requests to other nodes have no answer yet. */
  readonly unanswered: () => number;
  readonly guarantees: PolicyCard;
  readonly reconfiguration: Reconfiguration;
  readonly fence: Fence | undefined;
  readonly background: Background;
  readonly failStop: FailStop;
  readonly subscriptions: Subscriptions;
  /** How many records peers have fetched from it so far. */
  readonly fetched: () => number;
  /** From now on it gives what it holds to others, and votes on nothing: so nothing is confirmed that they could miss. */
  readonly retire: () => void;
  /** Takes over whatever the peer holds that is newer there, and calls back when that is here too. Returns how to give up. */
  readonly takeFrom: (peer: string, onTaken: () => void) => () => void;
  /** Interrupts all operations, stops background work, and is deaf from then on. */
  readonly stop: () => Promise<void>;
  readonly dropAll: DropAll;
  readonly flusher: Flusher | null;
}
