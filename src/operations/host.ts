/** What the operations of clients need of their node. */
import type { Atom } from "@phyxius/atom";
import type { Clock } from "@phyxius/clock";
import type { InFlight } from "../base/in-flight.ts";
import type { Values } from "../storage/store/serializer.ts";
import type { Store } from "../storage/store/store.ts";
import type { Membership } from "../replication/membership/membership.ts";
import type { NearCopies } from "../replication/near/near-copies.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { NoteHit } from "./hot-keys.ts";
import type { LoadTurns } from "./load-turns.ts";
import type { Operations } from "./operations.ts";
import type { Questions } from "./questions.ts";
import type { PolicyNode } from "../policies/policy.ts";
import type { CacheState } from "../base/state.ts";
import type { TtlClock } from "../storage/ttl/ttl-clock.ts";
import type { SimulationHooks } from "../storage/simulation-hooks.ts";
import type { Limits, ResolvedNearCopies, Timing } from "../base/options.ts";
import type { Eviction } from "../storage/store/eviction.ts";
import type { KeyCounts } from "../replication/key-counts.ts";
import type { EvictionLog } from "../storage/wal/eviction-log.ts";
import type { Steps } from "../base/steps.ts";
import type { FrequentCounts } from "../base/observe/counting.ts";

export interface OperationHost {
  readonly self: string;
  readonly state: Atom<CacheState>;
  readonly policy: PolicyNode;
  readonly policyName: string;
  /** How many replicas hold a write once it is acknowledged. Null if the policy does not say. */
  readonly acknowledgedBy: number | null;
  /** Null without the option. */
  readonly near: NearCopies | null;
  /** Null unless values are evicted. */
  readonly noteHit: NoteHit | null;
  readonly loadTurns: LoadTurns;
  readonly underWay: InFlight;
  readonly questions: Questions;
  readonly store: Store;
  /** Only with eviction and a write-ahead log. */
  readonly evictions?: EvictionLog | undefined;
  readonly steps: Steps;
  readonly counts: KeyCounts;
  readonly operations: Operations;
  readonly membership: Membership;
  /** Writes to the audit log. Never throws. */
  readonly emit: (event: CacheEvent) => void;
  /** Whether anybody keeps or hears the events of operations. Otherwise the frequent ones need not be made. */
  readonly isAudited: () => boolean;
  readonly counted: FrequentCounts;
  readonly hooks: SimulationHooks;
  readonly clock: Clock;
  readonly ttl: TtlClock;
  readonly values: Values;
}

/** The options that operations depend on, checked and with their defaults. */
export interface OperationSettings {
  readonly limits: Limits;
  /**
   * The grace period is longer by the possible error of wall clocks, so that it is never too short by the
   * true time.
   */
  readonly timing: Timing;
  readonly clockDriftPpm: number;
  readonly random: () => number;
  readonly defaultTtlMs: number;
  readonly ttlJitter: number;
  readonly nearCopies: ResolvedNearCopies | null;
  readonly eviction: Eviction;
}
