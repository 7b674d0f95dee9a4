import type { Atom } from "@phyxius/atom";
import { Map } from "immutable";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import {
  type Configuration,
  includes,
  type KeptKeys,
  nodesOf,
  type Owners,
  epochsBetween,
  FLUSH_EPOCHS,
} from "../../base/configuration.ts";
import { createKeptKeys } from "./kept-keys.ts";
import { createConfiguredPlacement, type Placement, createReplicaSets } from "./placement.ts";
import { NO_VOTES } from "../../base/votes.ts";
import { type CacheState, recordsOf, withParts } from "../../base/state.ts";
import type { Steps } from "../../base/steps.ts";
import { isFlushable } from "../../base/key-names.ts";

/**
 * This node's current cluster configuration, and the resulting placement of keys. A node is in one
 * configuration at a time, and only switches to newer ones. A switch is safe only if the node then rejects
 * requests from older configurations, so all listeners are notified of it before anything else is handled.
 */
export interface Membership extends Placement {
  readonly configuration: Configuration;
  readonly epoch: number;
  /** The replicas, in no particular order, if all keys have the same ones; otherwise null. */
  readonly commonOwners: readonly string[] | null;
  /** The replicas sorted by name. Unlike `ownersOf`, it is fast for keys that were not used lately. */
  ownerSetOf(key: string): readonly string[];
  /** Whether this node owns the key, or any node may hold any key. */
  mayHold(key: string): boolean;
  /**
   * The other nodes of the configuration, in the transport's order, followed by any that the transport does
   * not know.
   */
  readonly others: readonly string[];
  /**
   * Returns a filter for the keys that this node keeps in the next configuration, or null if it keeps all.
   */
  keptIn(next: Configuration): ReturnType<KeptKeys>;
  /**
   * Whether this node has missed so many changes before that configuration that the others may have excluded
   * it: see `Fence`.
   */
  mayBeFencedIn(next: Configuration): boolean;
  /**
   * Whether a flush has deleted the key since that epoch, or this node may have been fenced since. If so,
   * records that were read or sent in that epoch must not be stored.
   */
  isFlushed(key: string, sinceEpoch: number): boolean;
  /**
   * Registers a callback for configuration changes that include a flush of the data. It runs before the
   * `onLeave` callbacks.
   */
  onFlush(callback: () => void): void;
  /**
   * Switches to a configuration that the cluster has agreed on. Returns false if it is not newer than the
   * current one.
   */
  adopt(configuration: Configuration): boolean;
  /**
   * Runs the `onMove` callbacks without changing the configuration, so that a new incarnation restarts all
   * work in progress.
   */
  renew(): void;
  /**
   * Registers a callback for every change of the configuration. Callbacks run in the order of registration.
   */
  onMove(callback: (configuration: Configuration) => void): void;
  /**
   * Registers a callback that runs just before every change of the configuration, and receives the next
   * configuration.
   */
  onLeave(callback: (next: Configuration) => void): void;
  /**
   * Registers a callback for the records that a configuration change drops because other nodes own them now.
   * Readers stop seeing them at once. A small store frees them before it calls the `onMove` callbacks, and a
   * large one in steps afterwards.
   */
  onDropped(callback: (records: readonly CacheRecord[]) => void): void;
}

export interface MembershipOptions {
  readonly self: string;
  readonly peers: readonly string[];
  readonly state: Atom<CacheState>;
  readonly replication: number;
  /** False for a policy in which any node may hold any key. */
  readonly hasFixedOwners: boolean;
  /** Whether the cluster excludes (fences) absent nodes, so that tombstones can be dropped without them. */
  readonly fences?: boolean | undefined;
  readonly steps: Steps;
  readonly hooks?: Pick<Hooks, "sizes"> | undefined;
}

export function createMembership(options: MembershipOptions): Membership {
  return new MovingMembership(options);
}

/** This is a class because getters in an object literal would cost one V8 hidden class per node. */
class MovingMembership implements Membership {
  readonly replication: number;
  configuration: Configuration;
  epoch: number;
  others: readonly string[];
  commonOwners: readonly string[] | null;
  /** The epoch in which this incarnation last learned of a flush. */
  private flushedIn = 0;
  private fencedIn = 0;
  private readonly flushCallbacks: (() => void)[] = [];
  private replicaSets: Membership["ownerSetOf"] | null = null;
  private placement: Placement;
  private readonly ownersKnown: number;
  private readonly options: MembershipOptions;
  private readonly moveCallbacks: ((configuration: Configuration) => void)[] = [];
  private readonly leaveCallbacks: ((next: Configuration) => void)[] = [];
  private readonly dropCallbacks: ((records: readonly CacheRecord[]) => void)[] = [];

  constructor(options: MembershipOptions) {
    const { state, replication, hooks = {} } = options;
    this.options = options;
    this.replication = replication;
    this.ownersKnown = sizeOf(hooks, "ownersKnown");
    this.configuration = state.deref().membership.configuration;
    this.epoch = this.configuration.epoch;
    this.others = this.othersOf(this.configuration);
    this.commonOwners = commonReplicasOf(this.configuration, replication);
    this.placement = createConfiguredPlacement(this.configuration, replication, this.ownersKnown);
  }

  ownersOf(key: string): readonly string[] {
    return this.placement.quorumsOf(key).nodes;
  }

  quorumsOf(key: string): Owners {
    return this.placement.quorumsOf(key);
  }

  ownerSetOf(key: string): readonly string[] {
    return (this.replicaSets ??= createReplicaSets(this.configuration, this.replication))(key);
  }

  mayHold(key: string): boolean {
    const { hasFixedOwners, self } = this.options;
    return !hasFixedOwners || (this.commonOwners ?? this.ownerSetOf(key)).includes(self);
  }

  keptIn(next: Configuration): ReturnType<KeptKeys> {
    const { self, replication, hasFixedOwners } = this.options;
    return createKeptKeys(replication, hasFixedOwners)(self, this.configuration, next);
  }

  adopt(configuration: Configuration): boolean {
    if (configuration.epoch <= this.epoch) return false;
    const { state, replication } = this.options;
    if (epochsBetween(this.configuration, configuration) >= FLUSH_EPOCHS) {
      this.flushedIn = configuration.epoch;
      for (const callback of this.flushCallbacks) callback();
    }
    if (this.mayBeFencedIn(configuration)) this.fencedIn = configuration.epoch;
    for (const callback of this.leaveCallbacks) callback(configuration);
    const isKept = this.keptIn(configuration);
    this.configuration = configuration;
    this.epoch = configuration.epoch;
    this.replicaSets = null;
    this.others = this.othersOf(configuration);
    this.commonOwners = commonReplicasOf(configuration, replication);
    this.placement = createConfiguredPlacement(configuration, replication, this.ownersKnown);
    const before = recordsOf(state);
    const records = isKept === null ? before : before.keepOnly(isKept);
    state.swap((current) =>
      withParts(current, {
        membership: { configuration, votes: NO_VOTES },
        records,
        // Forget which peers this node has copied data from, because the new configuration has other peers
        // and keys.
        catchUp: { isDone: current.catchUp.isDone, pulledFrom: Map() },
      }),
    );
    if (records.hasHidden && !before.hasHidden) this.options.steps.run(() => this.sweep());
    for (const callback of this.moveCallbacks) callback(configuration);
    return true;
  }

  mayBeFencedIn(next: Configuration): boolean {
    const epochs = epochsBetween(this.configuration, next);
    return this.options.fences === true && epochs > 2 && epochs !== FLUSH_EPOCHS;
  }

  isFlushed(key: string, sinceEpoch: number): boolean {
    return sinceEpoch < this.fencedIn || (sinceEpoch < this.flushedIn && isFlushable(key));
  }

  onFlush(callback: () => void): void {
    this.flushCallbacks.push(callback);
  }

  renew(): void {
    for (const callback of this.moveCallbacks) callback(this.configuration);
  }

  onMove(callback: (configuration: Configuration) => void): void {
    this.moveCallbacks.push(callback);
  }

  onLeave(callback: (next: Configuration) => void): void {
    this.leaveCallbacks.push(callback);
  }

  onDropped(callback: (records: readonly CacheRecord[]) => void): void {
    this.dropCallbacks.push(callback);
  }

  private sweep(): boolean {
    const { state, steps } = this.options;
    const { swept, dropped } = recordsOf(state).sweep(steps.recordsMax);
    if (dropped.length > 0) for (const callback of this.dropCallbacks) callback(dropped);
    state.swap((current) => withParts(current, { records: swept }));
    return swept.hasHidden;
  }

  private othersOf(configuration: Configuration): readonly string[] {
    const { self, peers } = this.options;
    const nodes = nodesOf(configuration);
    const known = peers.filter((peer) => nodes.includes(peer));
    return [...known, ...nodes.filter((node) => node !== self && !known.includes(node))];
  }
}

function commonReplicasOf(configuration: Configuration, replication: number): readonly string[] | null {
  const { members, previous } = configuration;
  return Math.max(members.length, previous?.length ?? 0) <= replication ? nodesOf(configuration) : null;
}

/**
 * Whether the node is a member of the configuration, counting both the old and new members of a joint one.
 */
export function hasPart({ members, previous }: Configuration, node: string): boolean {
  return includes(members, node) || includes(previous, node);
}
