/** What a node gives to its policy and to its background work: time, messages, storage, placement, audit log and limits. */
import type { Fence } from "./membership/fence.ts";
import type { DurableLog } from "../storage/wal/durable-log.ts";
import type { DurableState } from "../storage/wal/durable-state.ts";
import type { PolicyMessages } from "./policy-messages.ts";
import type { PolicyTimers } from "./policy-timers.ts";
import type { CopyFrom } from "./repair/copy-from.ts";
import type { InFlight } from "../base/in-flight.ts";
import type { FailStop } from "../base/fail-stop.ts";
import type { Atom } from "@phyxius/atom";
import type { Clock } from "@phyxius/clock";
import type { CatchUpWatch } from "./quorum/catch-up.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { HealthThresholds } from "../base/observe/node-health.ts";
import type { QuorumCall, QuorumCallOptions } from "./quorum/quorum-call.ts";
import type { KeepPromise } from "../storage/wal/promise-log.ts";
import type { KeepRecord } from "../storage/wal/record-log.ts";
import type { VoteLog } from "../storage/wal/vote-log.ts";
import type { Hints } from "./quorum/hints.ts";
import type { Incarnations } from "./membership/incarnations.ts";
import type { Timing } from "../base/options.ts";
import type { Operation } from "./operation.ts";
import type { HandoverWatch } from "./membership/handover.ts";
import type { Membership } from "./membership/membership.ts";
import type { Placement } from "./membership/placement.ts";
import type { CacheRecord } from "../base/record.ts";
import type { Rpc } from "../wire/transport/rpc.ts";
import type { CacheState } from "../base/state.ts";
import type { Store } from "../storage/store/store.ts";
import type { TtlClock } from "../storage/ttl/ttl-clock.ts";
import type { ReplyMessage } from "../base/messages.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { SimulationHooks } from "../storage/simulation-hooks.ts";

/** What a policy works with. */
export interface PolicyKit {
  readonly self: string;
  /** The other nodes that the transport knew when this one started. `state` has the present ones. */
  readonly peers: readonly string[];
  readonly incarnation: number;
  /**
   * True if the node knows at its start that it has lost confirmed writes: it was started with `start: "rejoin"`, or its write-ahead log
   * is damaged. Without a log, a node cannot tell a restart from its first start, so false does not mean that nothing was lost.
   */
  readonly hasForgotten: boolean;
  /** A value for each parameter of the policy. */
  readonly parameters: PolicyParameters;
  readonly clock: Clock;
  readonly timing: Timing;
  /** True if records are on disk before they are confirmed. */
  readonly isDurable: boolean;
  readonly health: HealthThresholds;
  /** Measures times to live. A policy that uses nothing else for this supports both modes. */
  readonly ttl: TtlClock;
  /** How wrong wall clocks may be: see the option of the same name. */
  readonly clockSkewMs: number;
  readonly state: Atom<CacheState>;
  readonly store: Store;
  /**
   * Stores a record: at once in memory, or with a journal when it is on disk. Then it calls back, at most
   * once.
   */
  readonly keep: KeepRecord;
  /** The same for a batch, with one write to the log. False if the store or the disk did not take all of it. */
  readonly keepAll: (records: readonly CacheRecord[], done: (isWhole: boolean) => void) => void;
  /** State transfer from a peer. */
  readonly copyFrom: CopyFrom;
  /** The policy's own state that survives a crash. */
  readonly durable: DurableState;
  /** The policy's own log that survives a crash. Unlike `durable`, it writes only what has changed. */
  readonly log: DurableLog;
  /** One-way messages, requests outside of operations, and answers that come later. */
  readonly messages: PolicyMessages;
  readonly timers: PolicyTimers;
  /** Calls back when this node will remember even after a crash that it made a promise up to this counter. */
  readonly keepPromise: KeepPromise;
  /** With a journal: for which records this node has voted, in earlier incarnations too. */
  readonly votes: Pick<VoteLog, "has" | "add"> | null;
  readonly placement: Placement;
  /**
   * The members that the cluster has agreed on: all nodes in one `epoch` have the same `configuration`, and the same `ownersOf` each
   * key. `onMove` reports a new epoch before any of its messages arrive. While members change, `quorumsOf` has two groups, the old
   * replicas and the new ones. A failed node stays a member until it is removed; `state` says whether this node suspects it.
   */
  readonly membership: Membership;
  readonly handover: HandoverWatch;
  readonly rpc: Rpc;
  readonly incarnations: Incarnations;
  readonly catchUp: CatchUpWatch;
  /**
   * Starts a {@link QuorumCall}: asks several replicas and repeats lost requests. It ends with the operation
   * at the latest.
   */
  readonly gather: (operation: Operation, options: QuorumCallOptions) => QuorumCall;
  /** Sends a delayed answer to a peer or to this node itself. */
  readonly reply: (to: string, reply: ReplyMessage) => void;
  /**
   * Asks a node, which may be this one, to store a record, and does not wait. Returns the number of the
   * request.
   */
  readonly handOver: (to: string, record: CacheRecord) => number;
  readonly hints: Hints;
  readonly underWay: InFlight;
  /** Only with eviction. Work in `underWay` must not wait for a node that the fence excludes, or stubs cannot be forgotten. */
  readonly fence?: Pick<Fence, "excludes" | "seal" | "onLift" | "hasWaitingBarrier"> | undefined;
  /** Writes to the audit log. Never throws. */
  readonly emit: (event: CacheEvent) => void;
  /** Counts a record that was refused because its timestamp was too far ahead. */
  readonly countStampAhead: () => void;
  readonly hooks: SimulationHooks;
  /** Stops the node if it reaches a state that must never occur. */
  readonly failStop: FailStop;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Runs a function when the cache stops. */
  readonly onStop: (cleanUp: () => void | Promise<void>) => void;
}
