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
import { createConfiguredPlacement, type Placement, createOwnerSets } from "./placement.ts";
import { NO_VOTES } from "../../base/votes.ts";
import { type CacheState, recordsOf } from "../../base/state.ts";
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
  /** The owners of every key, in no order, if all keys have the same; otherwise null. */
  readonly commonOwners: readonly string[] | null;
  /** The owners sorted by name. Unlike `ownersOf`, it is fast for keys that were not used lately. */
  ownerSetOf(key: string): readonly string[];
  /** Whether this node owns the key, or any node may hold any key. */
  mayHold(key: string): boolean;
  /** The other nodes that have a part in the configuration, in the order of the transport, which may not know all. */
  readonly others: readonly string[];
  /** Which keys this node keeps when it moves on to that configuration; null if it keeps all. */
  keptIn(next: Configuration): ReturnType<KeptKeys>;
  /** Whether a flush has deleted the key after that epoch. What was read or sent until then must not be stored any more. */
  isFlushed(key: string, sinceEpoch: number): boolean;
  /** Tells of a move across a flush, before `onLeave`. */
  onFlush(told: () => void): void;
  /** Moves on to a configuration that was decided. False when it is no newer. */
  adopt(configuration: Configuration): boolean;
  /**
   * This node goes on in another life: what it has begun must begin anew, in the same configuration. Tells of it as of a
   * move.
   */
  renew(): void;
  /** Tells of every move, in the order of asking. */
  onMove(told: (configuration: Configuration) => void): void;
  /** Tells just before every move, to which configuration it is. */
  onLeave(told: (next: Configuration) => void): void;
  /**
   * Tells which records a move has dropped, because others own them now. Readers miss them at once. A small store frees them before it
   * tells of the move, and a large one in steps afterwards.
   */
  onDropped(told: (records: readonly CacheRecord[]) => void): void;
}

export interface MembershipOptions {
  readonly self: string;
  readonly peers: readonly string[];
  readonly state: Atom<CacheState>;
  readonly replication: number;
  /** False for a policy in which any node may hold any key. */
  readonly hasFixedOwners: boolean;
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
  private readonly toldOfFlush: (() => void)[] = [];
  private ownerSets: Membership["ownerSetOf"] | null = null;
  private placement: Placement;
  private readonly ownersKnown: number;
  private readonly options: MembershipOptions;
  private readonly told: ((configuration: Configuration) => void)[] = [];
  private readonly toldBefore: ((next: Configuration) => void)[] = [];
  private readonly toldOfDropped: ((records: readonly CacheRecord[]) => void)[] = [];

  constructor(options: MembershipOptions) {
    const { state, replication, hooks = {} } = options;
    this.options = options;
    this.replication = replication;
    this.ownersKnown = sizeOf(hooks, "ownersKnown");
    this.configuration = state.deref().membership.configuration;
    this.epoch = this.configuration.epoch;
    this.others = this.othersOf(this.configuration);
    this.commonOwners = commonOwnersOf(this.configuration, replication);
    this.placement = createConfiguredPlacement(this.configuration, replication, this.ownersKnown);
  }

  ownersOf(key: string): readonly string[] {
    return this.placement.quorumsOf(key).nodes;
  }

  quorumsOf(key: string): Owners {
    return this.placement.quorumsOf(key);
  }

  ownerSetOf(key: string): readonly string[] {
    return (this.ownerSets ??= createOwnerSets(this.configuration, this.replication))(key);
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
      for (const told of this.toldOfFlush) told();
    }
    for (const told of this.toldBefore) told(configuration);
    const isKept = this.keptIn(configuration);
    this.configuration = configuration;
    this.epoch = configuration.epoch;
    this.ownerSets = null;
    this.others = this.othersOf(configuration);
    this.commonOwners = commonOwnersOf(configuration, replication);
    this.placement = createConfiguredPlacement(configuration, replication, this.ownersKnown);
    const before = recordsOf(state);
    const records = isKept === null ? before : before.keepOnly(isKept);
    state.swap((current) => ({
      ...current,
      membership: { configuration, votes: NO_VOTES },
      records,
      // What was given in another configuration was given by others, of other keys.
      catchUp: { ...current.catchUp, pulledFrom: Map() },
    }));
    if (records.hasHidden && !before.hasHidden) this.options.steps.run(() => this.sweep());
    for (const told of this.told) told(configuration);
    return true;
  }

  isFlushed(key: string, sinceEpoch: number): boolean {
    return sinceEpoch < this.flushedIn && isFlushable(key);
  }

  onFlush(told: () => void): void {
    this.toldOfFlush.push(told);
  }

  renew(): void {
    for (const told of this.told) told(this.configuration);
  }

  onMove(told: (configuration: Configuration) => void): void {
    this.told.push(told);
  }

  onLeave(told: (next: Configuration) => void): void {
    this.toldBefore.push(told);
  }

  onDropped(told: (records: readonly CacheRecord[]) => void): void {
    this.toldOfDropped.push(told);
  }

  /** Returns whether there is more to do. */
  private sweep(): boolean {
    const { state, steps } = this.options;
    const { swept, dropped } = recordsOf(state).sweep(steps.recordsMax);
    if (dropped.length > 0) for (const told of this.toldOfDropped) told(dropped);
    state.swap((current) => ({ ...current, records: swept }));
    return swept.hasHidden;
  }

  private othersOf(configuration: Configuration): readonly string[] {
    const { self, peers } = this.options;
    const nodes = nodesOf(configuration);
    const known = peers.filter((peer) => nodes.includes(peer));
    return [...known, ...nodes.filter((node) => node !== self && !known.includes(node))];
  }
}

function commonOwnersOf(configuration: Configuration, replication: number): readonly string[] | null {
  const { members, previous } = configuration;
  return Math.max(members.length, previous?.length ?? 0) <= replication ? nodesOf(configuration) : null;
}

/** Whether the node is one of those who decide in the configuration, alone or with others. */
export function hasPart({ members, previous }: Configuration, node: string): boolean {
  return includes(members, node) || includes(previous, node);
}
