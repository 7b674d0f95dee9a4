/**
 * Decides when a replica that restarted with empty memory may vote again. Until then it stores records, but
 * neither serves reads nor acknowledges writes.
 *
 * A write that its earlier incarnation acknowledged is on at least `majority - 1` of the key's N - 1 other
 * replicas. Pulling from any `ceil(N / 2)` of them recovers it, since `ceil(N / 2) + (majority - 1) > N - 1`.
 * With N = 3 that means both others. For write quorums of size W, the number is N - W + 1. With W = 1 no
 * other replica need hold the write, so it cannot be guaranteed.
 *
 * A pull counts only if its source may vote on the key itself. Each source therefore reports the peers that
 * it still misses, and the decision is made per key. Two nodes that restart together block only the keys that
 * both own.
 *
 * The sources must also have been alive at the same time: a pull from y does not count alongside a pull from
 * u that shows a later incarnation of y. Otherwise, with N = 5, y could recover before u learns of this
 * node's restart, and complete a write quorum with this node's earlier incarnation that neither pull
 * contains. If no source knows of y's next incarnation, y learns of this node's restart while it recovers,
 * and reports it in every acknowledgement. These are the crash-consistent quorums of `QuorumCall`, applied to
 * recovery. Later restarts do not undo a completed catch-up.
 *
 * That rule is unnecessary if all other replicas are needed, as with N = 3. A restarted y then cannot vote
 * until it has pulled from this node, which counts only once this node has recovered. So two nodes that
 * restart in quick succession both recover.
 *
 * Votes on the next configuration (`agreement.ts`) are recovered in the same way, from all members. If the
 * earlier incarnation was in a newer configuration than the sources, a majority of them has accepted it. One
 * of them reports that, and this node waits for the decision and starts again. During a membership change, it
 * must catch up with each replica group that it belongs to.
 *
 * A key with a single replica cannot be recovered, so that replica votes at once: with N = 1 a crash loses
 * data. `arrival.ts` covers the cases in which there is no node to catch up with.
 */
import type { Atom } from "@phyxius/atom";
import { Map } from "immutable";
import { mergeVotes } from "../membership/agreement.ts";
import type { Votes } from "../../base/votes.ts";
import { includes } from "../../base/configuration.ts";
import type { Incarnations } from "../membership/incarnations.ts";
import { majorityOf } from "../membership/placement.ts";
import { hasPart, type Membership } from "../membership/membership.ts";
import { type CacheState, type Pulled, withParts } from "../../base/state.ts";

export interface CatchUpWatch {
  /** True when this node may vote on every key it can own. */
  isDone(): boolean;
  mayVote(key: string): boolean;
  /** True when this node may vote on the next configuration. */
  mayVoteOnMembers(): boolean;
  /**
   * The peers from which this node still needs a complete, valid transfer of records. Empty once it has
   * caught up.
   */
  missing(): readonly string[];
  /**
   * The peers whose records must be copied again, because a transfer from another peer has shown that they
   * have restarted since.
   */
  outdated(): readonly string[];
  /** True while this node has copied records from too few peers since its restart to vote on any key. */
  isBlank(): boolean;
  /**
   * The peers that this node has yet to catch up from, as reported to nodes that copy its records. It equals
   * `missing`, or lists all nodes including this one while this node may not vote on any key.
   */
  reserves(): readonly string[];
  /**
   * The result of the last transfer of records from the peer, even if it no longer counts towards catching
   * up.
   */
  lastGift(peer: string): Pulled | undefined;
  /**
   * Lets this node vote on every key, although it has not caught up.
   * @param isFirst true if no peer remembers an earlier incarnation of this node
   */
  begin(isFirst: boolean): void;
  /** Whether this node may vote, and no peer remembers an earlier incarnation of it. */
  isFirst(): boolean;
  /**
   * Registers a callback that runs whenever this node finishes copying records from a peer, and when `begin`
   * is called.
   */
  onProgress(callback: () => void): void;
  /**
   * Forgets all progress in catching up from peers, so that this node may not vote on anything until it
   * catches up again.
   */
  startOver(): void;
  /**
   * Records that this node has copied all keys that it shares with the peer, along with the peer's votes on
   * the next membership configuration.
   */
  notePulled(peer: string, pulled: Pulled, votes: Votes): void;
}

const NONE: readonly string[] = [];

export function createCatchUp(
  self: string,
  state: Atom<CacheState>,
  membership: Membership,
  incarnations: Incarnations,
  needed = neededOf(membership.replication),
): CatchUpWatch {
  const rules = new CatchUpRules(self, state, membership, needed);

  const lastPulls = new globalThis.Map<string, Pulled>();
  const progressed: (() => void)[] = [];
  let isFirst = false;

  /** Whether the peer may know of an earlier incarnation of this node. */
  function mayRemember(peer: string): boolean {
    const pulled = lastPulls.get(peer);
    return pulled === undefined || pulled.known.some(({ node }) => node === self);
  }

  function notifyProgress(): void {
    for (const callback of progressed) callback();
  }

  function take(peer: string, pulled: Pulled, votes: Votes): void {
    const { isDone, pulledFrom } = state.deref().catchUp;
    if (isDone && membership.configuration.previous === null) return;
    if (pulled.incarnation < incarnations.latestOf(peer)) return;
    const before = pulledFrom.get(peer);
    // Keep the earlier transfer from this peer unless it has expired or the new one is more complete. A newer
    // transfer may reveal more recent restarts of other peers, which would invalidate the transfers from
    // them.
    if (
      before !== undefined &&
      before.missing.length <= pulled.missing.length &&
      !rules.hasExpired(peer, before, membership.others, pulledFrom)
    ) {
      return;
    }
    state.swap((current) => {
      const { catchUp, membership: held } = current;
      const merged = isDone ? held.votes : mergeVotes(held.votes, votes);
      return rules.completed(
        withParts(current, {
          membership: merged === held.votes ? held : { ...held, votes: merged },
          catchUp: { isDone: catchUp.isDone, pulledFrom: catchUp.pulledFrom.set(peer, pulled) },
        }),
      );
    });
  }

  // When the membership changes, forget which peers' records were copied. Those transfers covered other peers
  // and keys, so they must be repeated.
  membership.onMove(() => lastPulls.clear());
  // A node that is the only replica of all its keys is caught up from the start.
  state.swap((current) => rules.completed(current));

  return {
    isDone: () => state.deref().catchUp.isDone,
    mayVote: (key) => state.deref().catchUp.isDone || rules.mayVoteEarly(key),
    mayVoteOnMembers() {
      const { isDone, pulledFrom } = state.deref().catchUp;
      return isDone || rules.knowsVotes(pulledFrom);
    },
    missing: () => rules.missingOf(state.deref()),
    outdated() {
      const { isDone, pulledFrom } = state.deref().catchUp;
      if (isDone) return NONE;
      const { others } = membership;
      return others.filter((peer) => {
        const pulled = pulledFrom.get(peer);
        return pulled !== undefined && rules.hasExpired(peer, pulled, others, pulledFrom);
      });
    },
    notePulled(peer, pulled, votes) {
      lastPulls.set(peer, pulled);
      take(peer, pulled, votes);
      if (!isFirst && state.deref().catchUp.isDone) isFirst = !membership.others.some(mayRemember);
      notifyProgress();
    },
    isBlank: () => rules.isBlank(),
    reserves: () => (rules.isBlank() ? [self, ...membership.others] : rules.missingOf(state.deref())),
    lastGift: (peer) => lastPulls.get(peer),
    begin(asFirst) {
      isFirst = asFirst;
      if (state.deref().catchUp.isDone) return;
      state.swap((current) =>
        withParts(current, { catchUp: { isDone: true, pulledFrom: current.catchUp.pulledFrom } }),
      );
      notifyProgress();
    },
    isFirst: () => isFirst,
    onProgress: (callback) => void progressed.push(callback),
    startOver() {
      isFirst = false;
      lastPulls.clear();
      state.swap((current) => withParts(current, { catchUp: { isDone: false, pulledFrom: Map() } }));
    },
  };
}

/**
 * Decides which completed pulls (transfers of a peer's records to this node) are still valid, and what they
 * allow this node to vote on.
 */
class CatchUpRules {
  private readonly self: string;
  private readonly state: Atom<CacheState>;
  private readonly membership: Membership;
  private readonly needed: number;
  /** How many peers may be missing while every key still has `needed` other replicas to copy from. */
  private readonly spare: number;

  constructor(self: string, state: Atom<CacheState>, membership: Membership, needed: number) {
    const { replication } = membership;
    this.self = self;
    this.state = state;
    this.membership = membership;
    this.needed = needed;
    this.spare = replication - 1 - needed;
  }

  /**
   * Whether the records copied from the peer no longer count towards catching up, because a transfer from
   * another peer has shown that it has restarted since.
   * @param isAllNeeded true if this node must copy from all other replicas, in which case transfers expire
   * only during a membership change
   */
  hasExpired(
    peer: string,
    pulled: Pulled,
    others: readonly string[],
    pulledFrom: Map<string, Pulled>,
    isAllNeeded = this.spare === 0,
  ): boolean {
    if (isAllNeeded && this.membership.configuration.previous === null) return false;
    return isOutdated(peer, pulled, others, pulledFrom);
  }

  missingOf({ catchUp }: CacheState): readonly string[] {
    if (catchUp.isDone) return NONE;
    const { pulledFrom } = catchUp;
    const { others } = this.membership;
    return others.filter((peer) => {
      const pulled = pulledFrom.get(peer);
      return (
        pulled === undefined || pulled.missing.length > 0 || this.hasExpired(peer, pulled, others, pulledFrom)
      );
    });
  }

  completed(current: CacheState): CacheState {
    const { catchUp, membership: held } = current;
    if (catchUp.isDone || held.votes.accepted !== null) return current;
    const isEnough = hasPart(held.configuration, this.self)
      ? this.missingOf(current).length <= this.spare
      : this.isKnownToBeOut(current);
    if (!isEnough) return current;
    return withParts(current, { catchUp: { isDone: true, pulledFrom: catchUp.pulledFrom } });
  }

  mayVoteEarly(key: string): boolean {
    const { state, membership, self, needed } = this;
    const { catchUp, membership: held } = state.deref();
    if (held.votes.accepted !== null || !this.knowsVotes(catchUp.pulledFrom)) return false;
    const { nodes, groups } = membership.quorumsOf(key);
    return groups.every((places) => {
      const replicas = places.map((place) => nodes[place] as string);
      return !replicas.includes(self) || this.relies(replicas, needed, catchUp.pulledFrom);
    });
  }

  knowsVotes(pulledFrom: Map<string, Pulled>): boolean {
    const { members, previous } = this.membership.configuration;
    return [members, previous].every((group) => {
      if (group === null || !includes(group, this.self)) return true;
      return this.relies(
        group.map(({ id }) => id),
        neededOf(group.length),
        pulledFrom,
      );
    });
  }

  isBlank(): boolean {
    const { state, membership, needed } = this;
    const { isDone, pulledFrom } = state.deref().catchUp;
    if (isDone) return false;
    const { others } = membership;
    let relied = 0;
    for (const [giver, pulled] of pulledFrom) {
      if (!pulled.missing.includes(giver) && !this.hasExpired(giver, pulled, others, pulledFrom)) relied++;
    }
    return relied < Math.max(1, needed);
  }

  /**
   * Whether this node has validly copied the records of enough members of the group, counting only members
   * that had themselves caught up.
   */
  private relies(group: readonly string[], enough: number, pulledFrom: Map<string, Pulled>): boolean {
    const isAllNeeded = enough >= group.length - 1;
    let relied = 0;
    for (const giver of group) {
      const pulled = pulledFrom.get(giver);
      if (pulled === undefined || this.hasExpired(giver, pulled, group, pulledFrom, isAllNeeded)) continue;
      if (isReliable(giver, pulled, group, enough)) relied++;
    }
    return relied >= enough;
  }

  /**
   * Whether this node is certainly not a member, and so has nothing to catch up on. Hearing from a majority
   * of the members is enough: this node could have belonged to a newer configuration before its restart only
   * if a majority had accepted or entered that configuration.
   */
  private isKnownToBeOut({ catchUp }: CacheState): boolean {
    const { members, previous } = this.membership.configuration;
    const group = members.map(({ id }) => id);
    return previous === null && this.relies(group, majorityOf(group.length), catchUp.pulledFrom);
  }
}

/** Returns how many other members a node must pull from, in a group whose writes need a majority. */
export function neededOf(groupSize: number): number {
  return Math.min(Math.ceil(groupSize / 2), groupSize - 1);
}

/**
 * Whether the peer whose records were copied had itself caught up enough to vote in this replica group at
 * that time.
 */
function isReliable(giver: string, { missing }: Pulled, group: readonly string[], enough: number): boolean {
  if (missing.length === 0) return true;
  let relied = 0;
  for (const replica of group) if (replica !== giver && !missing.includes(replica)) relied++;
  return relied >= enough;
}

/**
 * Whether the peer `giver` has restarted since its records were copied, according to what another peer
 * reported with its own records.
 */
export function isOutdated(
  giver: string,
  { incarnation }: Pulled,
  others: readonly string[],
  pulledFrom: Map<string, Pulled>,
): boolean {
  return others.some((other) => {
    if (other === giver) return false;
    const known = pulledFrom.get(other)?.known;
    return known?.some((entry) => entry.node === giver && entry.incarnation > incarnation) === true;
  });
}
