/**
 * The interface of all replication policies. A policy decides which nodes store a record, whose answers
 * count, and when an operation is complete. Its kit provides everything else: time, messages, storage,
 * placement, audit and limits. Policies do not know each other.
 */
import type { HitSource } from "../base/observe/events.ts";
import type { Reach } from "./reach.ts";
import type { PolicyTransactions } from "./transaction.ts";
import type { Configuration } from "../base/configuration.ts";
import type { Probe } from "../base/hooks.ts";
import type { HealthThresholds } from "../base/observe/node-health.ts";
import type { Durability, Timing } from "../base/options.ts";
import type { Operation, OrderedBatch, PendingOperation } from "../replication/operation.ts";
import type { Handover } from "../replication/membership/handover.ts";
import type { CacheRecord } from "../base/record.ts";
import type { TtlMode } from "../storage/ttl/ttl-clock.ts";
import type { Version } from "../base/version.ts";
import type { DataRequest, ReplyMessage } from "../base/messages.ts";
import type { PolicyParameter, PolicyParameters } from "../base/policy-parameters.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import type { BackgroundWork } from "../replication/repair/background.ts";

/** What a policy may promise: the names of the invariants that the simulator can check. */
export type PolicyPromise =
  | "linearizable"
  | "regular"
  | "read-your-writes"
  | "monotonic-reads"
  | "monotonic-writes"
  | "writes-follow-reads"
  | "no-thin-air"
  | "no-resurrection"
  | "no-expired-hit"
  | "acknowledged-writes-survive"
  | "replicas-converge"
  | "replication-factor"
  | "single-flight"
  | "loads-are-stored"
  | "operations-end"
  | "audit-complete"
  | "statistics-add-up"
  | "bounds"
  | "no-leftovers";

/** The faults that the policy tolerates. Beyond them its promises no longer hold. */
export interface FaultBudget {
  /** In words, for lists and reports. */
  readonly summary: string;
  /**
   * How many of a key's N replicas may be down, cut off or catching up at the same time. With a journal, more
   * may be down or cut off: operations then wait, and nothing is lost. Only replicas whose disk is lost or
   * damaged count.
   */
  ownersLost(replication: number, parameters?: PolicyParameters): number;
  /**
   * Which share of all messages the network may lose. Up to it, operations succeed within a second and copies
   * converge within seconds if there is no other fault. Without it, any share. The results of successful
   * operations do not depend on it.
   */
  readonly lossMax?: number;
  /**
   * Which nodes it needs to make progress. With `primary`, these are the first replica of the key and a majority. The simulator keeps a
   * fault on the other nodes, and demands progress. Default: all replicas but `ownersLost`.
   */
  readonly needs?: "one" | "majority" | "primary" | "all";
  /** How much longer than usual operations may take after the loss of a replica. For information: a scenario bounds it with `expect`. */
  readonly recoveryMs?: (settings: PolicySettings) => number;
  /** The same for each change of members. Default: 0. */
  readonly changeMs?: (settings: PolicySettings) => number;
  /** Operations may wait while a change of members is accepted and not decided. If its caller gave up, members end that after three `repairMs`. */
  readonly waitsForUndecidedChange?: boolean;
  /** How long operations may fail while a lost replica is replaced. For information. */
  readonly failoverMs?: number;
}

/** What the bounds of a policy may depend on. */
export interface PolicySettings {
  readonly timing: Timing;
  readonly health: HealthThresholds;
  /** All of them, with their defaults. */
  readonly parameters: PolicyParameters;
}

/** How many round trips each operation needs at most. `fill` stores what a loader gave. */
export interface RoundTrips {
  readonly get: number;
  readonly set: number;
  readonly delete: number;
  readonly touch: number;
  readonly fill: number;
  readonly compareAndSet?: number | undefined;
  /** What a change needs if its key was changed last through the same node. Default: as much as any other. */
  readonly again?: number | undefined;
  /** What a get may need besides, if it has to complete the write of somebody else. Default: 0. */
  readonly help?: number | undefined;
  /** How many replicas a get asks at most. Default: all of them. */
  readonly asked?: number | undefined;
}

/** The description of a policy, as data. */
export interface PolicyCard {
  readonly name: string;
  /** One line. */
  readonly summary: string;
  /** The promises with the default parameters. */
  readonly promises: readonly PolicyPromise[];
  /**
   * By probe: what the policy also promises in every run in which that probe does not fire. A node that takes
   * part in whatever ends the promise must report the probe.
   */
  readonly promisesUntil?: Readonly<Partial<Record<Probe, readonly PolicyPromise[]>>>;
  /** The parameters of the policy, apart from the number of replicas. Default: none. */
  readonly parameters?: readonly PolicyParameter[];
  /** The promises with other parameters, if they differ. */
  readonly promisesOf?: (parameters: PolicyParameters, replication: number) => readonly PolicyPromise[];
  /**
   * A replica that lost its memory must catch up from this many of a key's N - 1 other replicas before it
   * votes. By default enough for writes that a majority confirms. See `CatchUpWatch`.
   */
  readonly catchUpPeers?: (replication: number, parameters: PolicyParameters) => number;
  /** How many of a key's replicas must agree to a change of members. Default: majorities. See `Handover`. */
  readonly handover?: (replication: number, parameters: PolicyParameters) => Handover;
  /**
   * The hook points and messages that can occur under this policy. A campaign reports those that it never
   * meets. Default: all.
   */
  readonly reach?: readonly Reach[];
  /**
   * The kinds of the policy's own messages. The simulator then rejects other names in scenarios, and reports the kinds that no run
   * has sent. Faults aim at undeclared kinds too.
   */
  readonly messageKinds?: readonly string[] | undefined;
  /** Each feature defaults to true. The simulator skips the shipped scenarios that need an unsupported one. Nodes do not read this. */
  readonly supports?: {
    /** Nodes join and leave the cluster. */
    readonly membershipChanges?: boolean;
    /** A node restarts without data that it had stored: its disk is lost or damaged, or it has none. */
    readonly diskLoss?: boolean;
    /** Clocks jump or drift. */
    readonly clockFaults?: boolean;
  };
  readonly faultBudget: FaultBudget;
  /**
   * For how many round trips an operation waits at most, while no message is lost, all replicas of its key are up and hold
   * the same, and nobody else uses the key. With `--monitors all`, the simulator reports operations that wait longer. Default: unknown.
   */
  readonly roundTrips?: RoundTrips | undefined;
  readonly background: readonly BackgroundWork[];
  /** False if operations wait as long as necessary, whatever their deadline. */
  readonly honoursDeadlines: boolean;
  /** Whether a node may keep a journal on disk, and vote at once after a crash. */
  readonly durability: readonly Durability[];
  /** Which clocks may decide that a value has expired. Default: only `absolute`. */
  readonly ttlModes?: readonly TtlMode[];
  /** True if the replicas of a key are always those of `Placement`. False if any node may store any key. */
  readonly hasFixedOwners: boolean;
  /**
   * True if its nodes only ask others to store records that belong to a running operation, or to work that
   * they have reported to `PolicyKit.underWay`. Old records may then be removed early when room is short.
   */
  readonly endsWithOperations?: boolean | undefined;
  /**
   * True if its nodes store nothing after a flush that they read before it. `gather` and hints see to that by themselves; other work asks
   * `Membership.isFlushed`. Otherwise `FLUSHALL` deletes each key.
   */
  readonly supportsFlush?: boolean | undefined;
  /** What the policy keeps of each key besides its record. It counts towards the store's share of the heap. Default: 0. */
  readonly heapBytesPerKey?: number | undefined;
  /**
   * At least this many of a key's N fixed replicas store a write when it is acknowledged. Near copies, listings and
   * the choice of an incarnation depend on it. A policy without versions or fixed replicas has none.
   */
  readonly acknowledgedBy?: ((replication: number, parameters: PolicyParameters) => number) | undefined;
}

/** A value that a read found. */
export interface Found {
  /** The encoded value. */
  readonly value: string;
  readonly source: HitSource;
  readonly version: string | null;
  /** The version under which replicas store it, if it differs from `seen` of the operation. */
  readonly heldAs?: Version | undefined;
  /** When the value expires according to its record. A policy with `fill` must set it. */
  readonly expireAtMs?: number | undefined;
}

/** The result of a compare-and-set. `Swap` is the same with the decoded value. */
export interface PolicySwap {
  readonly isSet: boolean;
  /** The present version. Null if there is none. */
  readonly version: string | null;
  /** If another version was there: its encoded value. Null if there was none. */
  readonly value: string | null;
}

/** The result of an update function. */
export interface PolicyUpdate<Result> {
  /** The new value. Undefined leaves the present one. */
  readonly value: string | null | undefined;
  /** Counted from the start of the operation. */
  readonly ttlMs: number;
  /** True if the new value expires when the old one would have, whatever `ttlMs` says. */
  readonly keepsEnd: boolean;
  /** Returned when the update is complete, or when it is certain that there is nothing to change. */
  readonly result: Result;
}

/** Leaves the present value. */
export function leave<Result>(result: Result): PolicyUpdate<Result> {
  return { value: undefined, ttlMs: 0, keepsEnd: true, result };
}

/**
 * Performs operations at once if no other node owns the key; `get` also under a lease. Each does the same as in `PolicyNode`. It
 * returns undefined or false if it did nothing and other nodes must be asked.
 */
export interface PolicyAlone {
  /** Like `get`, but records nothing. Also null if it cannot tell. */
  readonly peek: (key: string) => Found | null;
  readonly get: (operation: PendingOperation) => Found | null | undefined;
  readonly set: (operation: PendingOperation, value: string, ttlMs: number) => boolean;
  readonly update: <Result>(
    operation: PendingOperation,
    change: ChangeValue<Result>,
  ) => { readonly result: Result } | undefined;
}

/** See `PolicyNode.update`. */
export type ChangeValue<Result> = (
  value: string | null,
  counter: number,
  remainingMs: number,
  /** The version of the value, as `Found` names it. */
  version: Version | null,
  /** When the value expires according to its record. */
  expireAtMs?: number,
) => PolicyUpdate<Result>;

/** A policy on one node, for one incarnation of it. */
export interface PolicyNode {
  /** Returns the value, or null for a miss. Rejects if neither is certain. */
  readonly get: (operation: Operation) => Promise<Found | null>;
  /** Resolves when the write is acknowledged. `ttlMs` counts from the start of the operation. */
  readonly set: (operation: Operation, value: string, ttlMs: number) => Promise<void>;
  readonly delete: (operation: Operation) => Promise<void>;
  /**
   * Stores a loaded value after a read that found `seen` or nothing. It must not replace a newer write, and
   * returns false if it knows of one. Without `fill`, the cache uses `set`, unless the key was written
   * through this node meanwhile.
   */
  readonly fill?: (
    operation: Operation,
    value: string,
    ttlMs: number,
    seen: Version | null,
  ) => Promise<boolean>;
  /**
   * Extends the time to live of the present value to at least `ttlMs` from the start of the operation.
   * Returns false if there is no value. It must not replace a newer write. Without this function the policy
   * does not support `touch`.
   */
  readonly touch?: (operation: Operation, ttlMs: number) => Promise<boolean>;
  /** Like `touch`, but it also shortens the time to live. The server's `EXPIRE` needs it where there is no `update`. */
  readonly expire?: (operation: Operation, ttlMs: number) => Promise<boolean>;
  /**
   * Sets the value if the present version is the expected one, as `Found` names it. Null expects that there
   * is no value. The comparison and the write must be one atomic step. Leave it out if the policy does not
   * support it.
   */
  readonly compareAndSet?: (
    operation: Operation,
    expected: string | null,
    value: string,
    ttlMs: number,
  ) => Promise<PolicySwap>;
  /**
   * Replaces the value by the result of the function, in one atomic step. Null stands for no value, both as
   * argument and as result. The function may be called several times, and only the last result counts. Its
   * second argument is higher than in every earlier change of the key, even if that was forgotten. The third
   * is the remaining time of the value, or 0 if there is none. Leave it out if the policy does not support
   * it.
   */
  readonly update?: <Result>(operation: Operation, change: ChangeValue<Result>) => Promise<Result>;
  /**
   * Replaces the write of that record by a tombstone, if it is still the key's last write and a get would not find its value: it has expired or
   * was evicted. Returns whether this call did. The server announces such a value only then; without this function, after a get that misses.
   */
  readonly bury?: (operation: Operation, lost: CacheRecord) => Promise<boolean>;
  readonly alone?: PolicyAlone;
  /** Lets a server run pipelines and transactions in one step. Without it, each key is changed by itself. */
  readonly transactions?: PolicyTransactions;
  /** @deprecated It is not called. */
  readonly openBatch?: () => OrderedBatch | null;
  /** While it returns false, this node does not vote for that configuration. It is asked again. Default: true. */
  readonly mayAcceptChange?: (next: Configuration) => boolean;
  /** While it returns false, this node does not report that it has taken over in a change of members. Default: true. */
  readonly mayCompleteChange?: () => boolean;
  /** Answers a request of a peer at once. Null sends no answer, or leaves it to `PolicyMessages.answerLater`. */
  readonly answer: (from: string, request: DataRequest) => ReplyMessage | null;
  /**
   * Returns false for a record that must not be stored. `answer` must refuse it too. By default all records
   * are accepted.
   */
  readonly admits?: (record: CacheRecord) => boolean;
  /**
   * The highest counter up to which the node has promised not to vote, if no record shows it; 0 for none.
   * Nodes that catch up from this one, or take over from it, find it in `Store.promisedUpTo`.
   */
  readonly promised?: () => number;
  /**
   * The node is about to end: it must not vote or acknowledge any more, and a leader can hand over. A policy with this function still
   * gets its own messages. Without it, `answer` is not called any more.
   */
  readonly retire?: () => void;
  /** How many groups of replicas this node leads, as far as it knows. The server's `INFO` shows it. */
  readonly groupsLed?: () => number;
  /** Null unless this node believes that it leads the key. Otherwise a number that is higher for each later leader. `sim.leader` reads it. */
  readonly termLed?: (key: string) => number | null;
  /**
   * The policy's own variables, such as its view and commit number, for the simulator's `explain`, `replay --state` and HTML report.
   * Values are JSON data, maps or sets. It is called after each event of a recorded run, and must not change anything.
   */
  readonly variables?: () => Readonly<Record<string, unknown>>;
  /**
   * Like `variables`, for a policy that keeps its data outside `kit.store`: this node's copy of a key, or null if it has none.
   * The checks `replicas-converge` and `replication-factor` read it too.
   */
  readonly copyOf?: (key: string) => unknown;
  /** For how long a node may serve reads alone after the others have left its epoch. A flush waits so long. Default: 0. */
  readonly leaseMs?: number;
}

export interface Policy extends PolicyCard {
  readonly create: (kit: PolicyKit) => PolicyNode;
}
