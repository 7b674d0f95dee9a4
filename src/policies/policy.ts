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
import type { Operation, PendingOperation } from "../replication/operation.ts";
import type { Handover } from "../replication/membership/handover.ts";
import type { CacheRecord } from "../base/record.ts";
import type { TtlMode } from "../storage/ttl/ttl-clock.ts";
import type { Version } from "../base/version.ts";
import type { DataRequest, ReplyMessage } from "../base/messages.ts";
import type { PolicyParameter, PolicyParameters } from "../base/policy-parameters.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import type { BackgroundWork } from "../replication/repair/background.ts";

/** The guarantees that a policy can declare. Each is the name of an invariant that the simulator checks. */
export type PolicyPromise =
  | "linearizable"
  | "regular"
  | "read-your-writes"
  | "monotonic-reads"
  | "monotonic-writes"
  | "writes-follow-reads"
  | "no-thin-air"
  | "no-resurrection"
  | "no-late-writes"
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

/** The faults that the policy tolerates. Beyond them its guarantees no longer hold. */
export interface FaultBudget {
  /** A description of the budget, for lists and reports. */
  readonly summary: string;
  /**
   * How many of a key's N replicas may be down, cut off or catching up at the same time. With a write-ahead
   * log, only replicas whose disk is lost or damaged count: if more are down or cut off, operations wait and
   * nothing is lost.
   */
  ownersLost(replication: number, parameters?: PolicyParameters): number;
  /**
   * How many replicas, whichever they are, must be up for reads and for writes. Default: all but
   * `ownersLost`.
   */
  replicasNeeded?(replication: number, parameters: PolicyParameters): { read: number; write: number };
  /**
   * The share of messages that the network may lose. Up to this share, and without other faults, operations
   * succeed within a second and replicas converge within seconds. Default: any share. The results of
   * successful operations do not depend on it.
   */
  readonly lossMax?: number;
  /**
   * The nodes that the policy needs to make progress; `primary` means the key's first replica and a majority.
   * The simulator leaves a fault active on the other nodes, and checks that operations still succeed.
   * Default: all replicas except as many as `ownersLost` allows.
   */
  readonly needs?: "one" | "majority" | "primary" | "all";
  /**
   * How much longer than usual operations may take after a replica is lost. This is informational only; to
   * enforce a limit, use a scenario's `expect`.
   */
  readonly recoveryMs?: (settings: PolicySettings) => number;
  /** How much longer than usual operations may take during a membership change. Default: 0. */
  readonly changeMs?: (settings: PolicySettings) => number;
  /**
   * True if operations may wait while a membership change is accepted but undecided. If its caller has given
   * up, the members resolve the change after three `repairMs`.
   */
  readonly waitsForUndecidedChange?: boolean;
  /** How long operations may fail while a lost replica is replaced. For information. */
  readonly failoverMs?: number;
  /**
   * The clock errors beyond which the guarantees no longer hold, for example because a lease may then outlast
   * its grant. Default: no bounds, so a wrong clock may only make values expire early or late.
   */
  readonly clockBounds?: (settings: PolicySettings & { readonly ttlMode: TtlMode }) => ClockBounds;
}

/** The clock errors that a policy tolerates. An omitted field means any error. */
interface ClockBounds {
  /** How much further apart than the option `clockSkewMs` wall clocks may be. */
  readonly extraSkewMs?: number;
  /** How much too fast or too slow a clock may run, in parts per million. */
  readonly driftPpm?: number;
}

/** The settings that a policy's time bounds may depend on. */
export interface PolicySettings {
  readonly timing: Timing;
  readonly health: HealthThresholds;
  /** All parameters of the policy, with defaults filled in. */
  readonly parameters: PolicyParameters;
}

/** The maximum number of round trips for each operation. `fill` stores the result of a loader. */
export interface RoundTrips {
  readonly get: number;
  readonly set: number;
  readonly delete: number;
  readonly touch: number;
  readonly fill: number;
  readonly compareAndSet?: number | undefined;
  /**
   * Round trips for a change if the same node made the key's previous change. Default: the same as for any
   * change.
   */
  readonly again?: number | undefined;
  /** Extra round trips for a get that has to complete another node's write. Default: 0. */
  readonly help?: number | undefined;
  /** The maximum number of replicas that a get reads. Default: all of them. */
  readonly asked?: number | undefined;
}

/** The description of a policy, as data. */
export interface PolicyCard {
  readonly name: string;
  /** A one-line description. */
  readonly summary: string;
  /** The guarantees with the default parameters. */
  readonly promises: readonly PolicyPromise[];
  /**
   * Additional guarantees, keyed by the probe (a named event that nodes report) that ends them. They hold in
   * every run in which that probe does not fire. A node that takes part in an event that voids such a
   * guarantee must report the probe.
   */
  readonly promisesUntil?: Readonly<
    Partial<Record<Probe, readonly PolicyPromise[]>> & Record<string, readonly PolicyPromise[]>
  >;
  /** The parameters of the policy, apart from the number of replicas: see `defineParameters`. */
  readonly parameters?: readonly PolicyParameter[];
  /** Returns the guarantees for the given parameters, if they depend on them. */
  readonly promisesOf?: (parameters: PolicyParameters, replication: number) => readonly PolicyPromise[];
  /**
   * A replica that lost its memory must catch up from this many of a key's N - 1 other replicas before it
   * votes. The default suffices for writes that a majority acknowledges. See `CatchUpWatch`.
   */
  readonly catchUpPeers?: (replication: number, parameters: PolicyParameters) => number;
  /** How many of a key's replicas must agree to a change of members. Default: majorities. See `Handover`. */
  readonly handover?: (replication: number, parameters: PolicyParameters) => Handover;
  /**
   * The instrumented code points and the message types that can occur under this policy. A simulation
   * campaign reports those that no run reached. Default: all of them, but none for a policy file.
   */
  readonly reach?: readonly Reach[];
  /**
   * The kinds of the policy's own messages. The simulator then rejects other names in scenarios, and reports
   * the kinds that no run has sent. Faults can also hit undeclared kinds.
   */
  readonly messageKinds?: readonly string[] | undefined;
  /** The names that the policy passes to `kit.detour`, each with a sentence that explains it. */
  readonly detours?: Readonly<Record<string, string>> | undefined;
  /** The names that the policy passes to `kit.probe`, each with a sentence that explains it. */
  readonly probes?: Readonly<Record<string, string>> | undefined;
  /**
   * Each feature defaults to true. The simulator skips the shipped scenarios that need an unsupported one.
   * Nodes do not read this.
   */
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
   * The maximum round trips per operation when no message is lost, the key's replicas are up and agree, and
   * the key is uncontended. With `--monitors all`, the simulator reports operations that wait longer.
   * Default: unknown.
   */
  readonly roundTrips?: RoundTrips | undefined;
  readonly background: readonly BackgroundWork[];
  /** False if operations wait as long as necessary, whatever their deadline. */
  readonly honoursDeadlines: boolean;
  /**
   * True if operations may keep failing after all faults have ended. Otherwise the simulator fails such a
   * run, even if `promises` does not list `operations-end`. Nodes do not read this.
   */
  readonly mayStopForGood?: boolean | undefined;
  /**
   * The supported durability modes. With `journal`, a node keeps a write-ahead log and may vote immediately
   * after a crash.
   */
  readonly durability: readonly Durability[];
  /** Which clocks may decide that a value has expired. Default: only `absolute`. */
  readonly ttlModes?: readonly TtlMode[];
  /** True if the replicas of a key are always those of `Placement`. False if any node may store any key. */
  readonly hasFixedOwners: boolean;
  /**
   * True if a node sends records to other replicas only during a running operation, or during work that it
   * has registered with `PolicyKit.underWay`. No delayed write can then outlive that work, so old records may
   * be removed early when capacity is short.
   */
  readonly endsWithOperations?: boolean | undefined;
  /**
   * True if a record that a node read before a flush is never stored after it. `gather` and hinted handoff
   * already ensure this; other work must check `Membership.isFlushed`. If false, `FLUSHALL` deletes the keys
   * one by one.
   */
  readonly supportsFlush?: boolean | undefined;
  /**
   * The memory that the policy uses per key besides its record. It counts towards the store's share of the
   * heap. Default: 0.
   */
  readonly heapBytesPerKey?: number | undefined;
  /**
   * Returns the settings with which a leader is replaced after `failoverMs` of silence. The simulator calls
   * it for a scenario's `timing.failoverMs`. Omit it if no timeout starts a failover.
   */
  readonly failoverTiming?: (failoverMs: number, health: Partial<HealthThresholds>) => Partial<Timing>;
  /**
   * Returns the minimum number of a key's replicas that store a write when it is acknowledged. Near copies,
   * key listings and the choice of an incarnation number depend on it. Omit it if the policy has no versions
   * or no fixed replicas.
   */
  readonly acknowledgedBy?: ((replication: number, parameters: PolicyParameters) => number) | undefined;
}

/** A value that a read found. */
export interface Found {
  /** The encoded value. */
  readonly value: string;
  readonly source: HitSource;
  readonly version: string | null;
  /** The version under which replicas store the value, if it differs from `Operation.seen`. */
  readonly heldAs?: Version | undefined;
  /** When the value expires according to its record. A policy with `fill` must set it. */
  readonly expireAtMs?: number | undefined;
}

/** The result of a compare-and-set. `Swap` is the same with the decoded value. */
export interface PolicySwap {
  readonly isSet: boolean;
  /** The current version, or null if there is no value. */
  readonly version: string | null;
  /** The current encoded value if the comparison failed. Null if there is none. */
  readonly value: string | null;
}

/** The result of an update function. */
export interface PolicyUpdate<Result> {
  /** The new value. Undefined leaves the current value unchanged. */
  readonly value: string | null | undefined;
  /** The time to live, counted from the start of the operation. */
  readonly ttlMs: number;
  /** True if the new value expires when the old one would have, whatever `ttlMs` says. */
  readonly keepsEnd: boolean;
  /**
   * The value to return to the caller once the update has completed, or once it is certain that nothing needs
   * to change.
   */
  readonly result: Result;
}

/** Returns an update that leaves the current value unchanged. */
export function leave<Result>(result: Result): PolicyUpdate<Result> {
  return { value: undefined, ttlMs: 0, keepsEnd: true, result };
}

/**
 * Synchronous fast paths for keys that no other node owns; `get` also works under a lease. Each behaves like
 * its counterpart in `PolicyNode`, but returns undefined or false, having done nothing, if other nodes are
 * needed.
 */
export interface PolicyAlone {
  /** Like `get`, but without side effects. Returns null for a miss, and also if other nodes are needed. */
  readonly peek: (key: string) => Found | null;
  readonly get: (operation: PendingOperation) => Found | null | undefined;
  readonly set: (operation: PendingOperation, value: string, ttlMs: number) => boolean;
  readonly delete?: (operation: PendingOperation) => boolean;
  /** Returns the key's current record, even if it has expired or has no value, or null if there is none. */
  readonly record?: (key: string) => CacheRecord | null | undefined;
  readonly fill?: (
    operation: PendingOperation,
    value: string,
    ttlMs: number,
    seen: Version | null,
  ) => { readonly result: boolean } | undefined;
  /** Called when the node begins to shut down, after which it must not acknowledge writes. */
  readonly retire?: () => void;
  /**
   * Limits the fast paths to policies with this `create`. A policy that wraps it then runs without them,
   * because they would bypass its changes.
   */
  readonly onlyFor?: Policy["create"];
  readonly update: <Result>(
    operation: PendingOperation,
    change: ChangeValue<Result>,
  ) => { readonly result: Result } | undefined;
}

/** The function that computes a new value in `PolicyNode.update`. */
export type ChangeValue<Result> = (
  value: string | null,
  counter: number,
  remainingMs: number,
  /**
   * The version of the current value, as a read reports it in `Found`. Without a value, it is the version of
   * the key's last change, or null if that is unknown.
   */
  version: Version | null,
  /** When the value expires according to its record. */
  expireAtMs?: number,
) => PolicyUpdate<Result>;

/** A policy's instance on one node. It lasts for one incarnation of the node. */
export interface PolicyNode {
  /** Returns the value, or null for a miss. Rejects if neither is certain. */
  readonly get: (operation: Operation) => Promise<Found | null>;
  /** Resolves when the write is acknowledged. `ttlMs` counts from the start of the operation. */
  readonly set: (operation: Operation, value: string, ttlMs: number) => Promise<void>;
  readonly delete: (operation: Operation) => Promise<void>;
  /**
   * Stores a loaded value after a read that found the version `seen`, or nothing. It must not replace a newer
   * write, and returns false if it knows of one. Without `fill`, the cache uses `set`, unless the key was
   * written through this node meanwhile.
   */
  readonly fill?: (
    operation: Operation,
    value: string,
    ttlMs: number,
    seen: Version | null,
  ) => Promise<boolean>;
  /**
   * Extends the time to live of the present value to at least `ttlMs` from the start of the operation.
   * Returns false if there is no value. It must not replace a newer write, and should set
   * `Operation.touched`. Without this function the policy does not support `touch`.
   */
  readonly touch?: (operation: Operation, ttlMs: number) => Promise<boolean>;
  /**
   * Like `touch`, but it also shortens the time to live. The server's `EXPIRE` needs it where there is no
   * `update`.
   */
  readonly expire?: (operation: Operation, ttlMs: number) => Promise<boolean>;
  /**
   * Sets the value if the present version is the expected one, as `Found` names it. Null expects that there
   * is no value. The comparison and the write must be one atomic step, and should respect
   * `Operation.stopsAtTags`. Leave it out if the policy does not support it.
   */
  readonly compareAndSet?: (
    operation: Operation,
    expected: string | null,
    value: string,
    ttlMs: number,
  ) => Promise<PolicySwap>;
  /**
   * Atomically replaces the value with the result of `change`. Null means no value, both as argument and as
   * result. `change` may be called several times, and only the last result counts. Its `counter` is higher
   * than in every change of the key that was decided before, even a forgotten one, and `remainingMs` is 0 if
   * there is no value. Omit `update` if the policy does not support it.
   */
  readonly update?: <Result>(operation: Operation, change: ChangeValue<Result>) => Promise<Result>;
  /**
   * Replaces the record `lost` with a tombstone, if it is still the key's last write and its value has
   * expired or was evicted. Returns whether this call wrote the tombstone, and only then does the server
   * announce the expiry or eviction. If the policy has no `bury`, the server announces it after a get misses.
   */
  readonly bury?: (operation: Operation, lost: CacheRecord) => Promise<boolean>;
  /**
   * True if the changes of a key take effect in the order in which this node called for them. The cache then
   * passes them on without waiting for the earlier ones, so that the policy can combine them. It needs
   * `update`, and must call `Operation.beforeChange`.
   */
  readonly keepsOrder?: boolean | undefined;
  readonly alone?: PolicyAlone | undefined;
  /** Lets a server run pipelines and transactions in one step. Without it, each key is changed by itself. */
  readonly transactions?: PolicyTransactions;
  /**
   * This node does not vote for the next configuration while this returns false. The proposer retries.
   * Default: true.
   */
  readonly mayAcceptChange?: (next: Configuration) => boolean;
  /**
   * While this returns false, the node does not report its handover in a membership change as complete.
   * Default: true.
   */
  readonly mayCompleteChange?: () => boolean;
  /**
   * Handles a peer's request and returns the response. Return null to send none, or to use
   * `PolicyMessages.answerLater`.
   */
  readonly answer: (from: string, request: DataRequest) => ReplyMessage | null;
  /**
   * Returns false for a record that must not be stored. `answer` must reject it too. By default all records
   * are accepted.
   */
  readonly admits?: (record: CacheRecord) => boolean;
  /**
   * Returns the highest version counter up to which this node has promised to reject votes, or 0 if there is
   * none. Promises that its stored records already imply need not be included. Nodes that catch up or take
   * over from this one receive the counter in `Store.promisedUpTo`.
   */
  readonly promised?: () => number;
  /**
   * Called when the node begins to check that a tag or namespace has no values left. A policy that remembers
   * values outside the store must forget those with tags or in a namespace, and remember no others until the
   * returned function is called.
   */
  readonly beginSurvey?: () => () => void;
  /**
   * Called when the node is about to stop. From then on the node must not vote or acknowledge writes, and a
   * leader can hand over. If the policy has this function, it still receives policy messages afterwards.
   * Otherwise `answer` is no longer called. To finish writes first, return a promise: the peers begin to copy
   * the node's records when it has resolved.
   */
  readonly retire?: () => unknown;
  /** How many groups of replicas this node leads, as far as it knows. The server's `INFO` shows it. */
  readonly groupsLed?: () => number;
  /**
   * Null unless this node believes that it leads the key. Otherwise a number that is higher for each later
   * leader. `sim.leader` reads it.
   */
  readonly termLed?: (key: string) => number | null;
  /**
   * The policy's own variables, such as its view and commit number, for the simulator's `explain`,
   * `replay --state` and HTML report. Values are JSON data, maps or sets. It is called after each event of a
   * recorded run, and must not change anything.
   */
  readonly variables?: () => Readonly<Record<string, unknown>>;
  /**
   * Like `variables`, for a policy that keeps its data outside `kit.store`: this node's copy of a key, or
   * null if it has none. The checks `replicas-converge` and `replication-factor` read it too.
   */
  readonly copyOf?: (key: string) => unknown;
  /**
   * How long a node may still serve reads on its own after the other nodes have moved to a newer membership
   * epoch. A flush waits this long. Default: 0.
   */
  readonly leaseMs?: number;
  /** Set by the cache, to the name of the policy that a node without the option has taken from its peers. */
  readonly adopted?: string;
}

export interface Policy extends PolicyCard {
  readonly create: (kit: PolicyKit) => PolicyNode;
}
