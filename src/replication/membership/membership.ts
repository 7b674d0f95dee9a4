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
 * The configuration in which this node is, and the placement that follows from it.
 *
 * A node is in one configuration at a time and only moves on to newer ones. From then on it refuses whatever belongs
 * to an older one, and that is what the safety of a change rests on; so whoever acts on the configuration learns of
 * the move before anything else is handled.
 */
export interface Membership extends Placement {
  readonly configuration: Configuration;
  readonly epoch: number;
  /** The replicas of every key, in no order, if all keys have the same; otherwise null. */
  readonly commonOwners: readonly string[] | null;
  /** The replicas sorted by name. Unlike `ownersOf`, it is fast for keys that were not used lately. */
  ownerSetOf(key: string): readonly string[];
  /** Whether this node owns the key, or any node may hold any key. */
  mayHold(key: string): boolean;
  /** The other nodes that have a part in the configuration, in the order of the transport, which may not know all. */
  readonly others: readonly string[];
  /** Which keys this node keeps when it moves on to that configuration; null if it keeps all. */
  keptIn(next: Configuration): ReturnType<KeptKeys>;
  /** Whether this node has missed so many changes before that configuration that the others may have fenced it: see `Fence`. */
  mayBeFencedIn(next: Configuration): boolean;
  /**
   * Whether a flush has deleted the key after that epoch, or this node may have been fenced since. What was read or sent until then must
   * not be stored any more.
   */
  isFlushed(key: string, sinceEpoch: number): boolean;
  /** Reports a move across a flush, before `onLeave`. */
  onFlush(callback: () => void): void;
  /** Moves on to a configuration that was decided. False when it is no newer. */
  adopt(configuration: Configuration): boolean;
  /**
   * This node goes on in another incarnation: what it has begun must begin anew, in the same configuration. Reports it as of a
   * move.
   */
  renew(): void;
  /** Reports every move, in the order of asking. */
  onMove(callback: (configuration: Configuration) => void): void;
  /** Calls back just before every move, with the next configuration. */
  onLeave(callback: (next: Configuration) => void): void;
  /**
   * Calls back with the records that a move has dropped, because others own them now. Readers miss them at once. A small store frees them before it
   * reports the move, and a large one in steps afterwards.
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
  /** Whether the nodes of this cluster fence absent ones. */
  readonly fences?: boolean | undefined;
  readonly steps: Steps;
  readonly hooks?: Pick<Hooks, "sizes"> | undefined;
}

export function createMembership(options: MembershipOptions): Membership {
  return new MovingMembership(options);
}

/** A class, since it has properties that change: as accessors of a literal they would cost a shape for each node. */
class MovingMembership implements Membership {
  readonly replication: number;
  configuration: Configuration;
  epoch: number;
  others: readonly string[];
  commonOwners: readonly string[] | null;
  /** The epoch in which this incarnation learned of a flush last. */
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
        // What was given in another configuration was given by others, of other keys.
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

  /** Returns whether there is more to do. */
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

/** Whether the node is one of those who decide in the configuration, alone or with others. */
export function hasPart({ members, previous }: Configuration, node: string): boolean {
  return includes(members, node) || includes(previous, node);
}
