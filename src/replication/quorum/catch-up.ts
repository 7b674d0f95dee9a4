/**
 * When a replica that came back with an empty memory may vote again.
 *
 * Its former incarnation may have confirmed writes that it no longer has. Such a write is held by the rest of its write
 * quorum: at least `majority - 1` of the key's N - 1 other replicas. Whoever has all that `ceil(N / 2)` of those
 * hold has it too, since `ceil(N / 2) + (majority - 1) > N - 1`: the two sets share a replica. (With N = 3 that
 * is both others.) Until then the replica keeps what it is given but neither answers reads nor confirms stores.
 *
 * With write quorums of another size W the same count says: all but N - W of the others, and one more, so N - W + 1.
 * (Where W is 1, no other replica need hold the write, and none can be counted on: a policy must not promise it then.)
 *
 * It may only rely on givers that may vote on the key themselves. So a giver says from whom it still misses
 * something, and the question is answered key by key: two nodes that restart together leave the keys that both
 * own without a vote, as they must, and no other.
 *
 * And the givers must have been alive together: what y gave in one incarnation does not count beside what u gave
 * knowing of y's next incarnation. (Otherwise, with N = 5, y could have recovered before u heard of this node's restart,
 * and confirm together with this node's former incarnation what neither u nor y's former incarnation had to give.) If no giver
 * knew of y's next incarnation, then y heard of this node's restart while it recovered, and says so in all it confirms.
 * These are the crash-consistent quorums of `QuorumCall` again, for recovery. Later restarts take nothing back.
 *
 * Where a node needs all other replicas, as with N = 3, they need not have been alive together: what y gave before its own
 * restart still counts. After that restart y cannot vote until this node has given it everything, and this node gives as a
 * voter only once it has recovered itself. So two nodes that restart shortly after each other both recover.
 *
 * The same goes for what binds it as a voter on the next configuration (`agreement.ts`), with all members in the place
 * of the key's owners. That also settles which configuration its former life was in. If it was in a newer one than
 * those who gave, a majority of them had accepted that one, so one of the givers tells of it, and the replica waits
 * until that is decided and then begins anew. While a change of members is under way, it must catch up with every
 * group of owners that it is one of.
 *
 * A key with a single owner cannot be recovered, so its owner votes at once: with N = 1 a crash loses data.
 *
 * Where there is nobody left to catch up with, or never was, a node votes all the same: see `arrival.ts`.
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
  /** Peers from which this node has not yet all that both own, without reserve. Empty when it is done. */
  missing(): readonly string[];
  /** Those of them that have given already, which no longer counts: somebody gave since who knew of a later incarnation. */
  outdated(): readonly string[];
  /** True while it may vote on nothing, nor could with what it was given so far. */
  isBlank(): boolean;
  /** What others must know of this node when they catch up with it: `missing`, and itself while it is blank. */
  reserves(): readonly string[];
  /** What the peer gave last, whether it counts or not. */
  lastGift(peer: string): Pulled | undefined;
  /**
   * Votes on every key from now on, though it has not caught up.
   * @param isFirst nobody remembers anything that this node may have forgotten
   */
  begin(isFirst: boolean): void;
  /** Whether it may vote, and nobody remembers an earlier incarnation of it. */
  isFirst(): boolean;
  /** Called whenever it was given something, and when it begins. */
  onProgress(callback: () => void): void;
  /** Whatever was given counts no more, and it votes on nothing. */
  startOver(): void;
  /**
   * The peer, in that incarnation, has given all that both own, except for what it itself misses from others; and what
   * binds it as a voter.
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
  const { replication } = membership;
  /** With no more than this many peers missing, every set of N - 1 other replicas has `needed` that are not. */
  const spare = replication - 1 - needed;

  /**
   * Whether what the peer gave no longer counts, since one of the others gave knowing of a later incarnation of it.
   * @param isAllNeeded all others have to give: then it counts for good
   */
  function hasExpired(
    peer: string,
    pulled: Pulled,
    others: readonly string[],
    pulledFrom: Map<string, Pulled>,
    isAllNeeded = spare === 0,
  ): boolean {
    if (isAllNeeded && membership.configuration.previous === null) return false;
    return isOutdated(peer, pulled, others, pulledFrom);
  }

  const gifts = new globalThis.Map<string, Pulled>();
  const progressed: (() => void)[] = [];
  let isFirst = false;

  function missingOf({ catchUp }: CacheState): readonly string[] {
    if (catchUp.isDone) return NONE;
    const { pulledFrom } = catchUp;
    const { others } = membership;
    return others.filter((peer) => {
      const pulled = pulledFrom.get(peer);
      return (
        pulled === undefined || pulled.missing.length > 0 || hasExpired(peer, pulled, others, pulledFrom)
      );
    });
  }

  function completed(current: CacheState): CacheState {
    const { catchUp, membership: held } = current;
    if (catchUp.isDone || held.votes.accepted !== null) return current;
    const isEnough = hasPart(held.configuration, self)
      ? missingOf(current).length <= spare
      : isKnownToBeOut(current);
    if (!isEnough) return current;
    return withParts(current, { catchUp: { isDone: true, pulledFrom: catchUp.pulledFrom } });
  }

  function mayVoteEarly(key: string): boolean {
    const { catchUp, membership: held } = state.deref();
    if (held.votes.accepted !== null || !knowsVotes(catchUp.pulledFrom)) return false;
    const { nodes, groups } = membership.quorumsOf(key);
    return groups.every((places) => {
      const replicas = places.map((place) => nodes[place] as string);
      return !replicas.includes(self) || relies(replicas, needed, catchUp.pulledFrom);
    });
  }

  /** Whether enough of the group have given, each of which could vote itself. */
  function relies(group: readonly string[], enough: number, pulledFrom: Map<string, Pulled>): boolean {
    const isAllNeeded = enough >= group.length - 1;
    let relied = 0;
    for (const giver of group) {
      const pulled = pulledFrom.get(giver);
      if (pulled === undefined || hasExpired(giver, pulled, group, pulledFrom, isAllNeeded)) continue;
      if (isReliable(giver, pulled, group, enough)) relied++;
    }
    return relied >= enough;
  }

  function knowsVotes(pulledFrom: Map<string, Pulled>): boolean {
    const { members, previous } = membership.configuration;
    return [members, previous].every((group) => {
      if (group === null || !includes(group, self)) return true;
      return relies(
        group.map(({ id }) => id),
        neededOf(group.length),
        pulledFrom,
      );
    });
  }

  /**
   * Whoever is no member owns nothing, and has nothing to catch up with, unless there is a newer configuration that
   * its former incarnation was in: a majority of the members would have accepted that one, or have moved on.
   */
  function isKnownToBeOut({ catchUp }: CacheState): boolean {
    const { members, previous } = membership.configuration;
    const group = members.map(({ id }) => id);
    return previous === null && relies(group, majorityOf(group.length), catchUp.pulledFrom);
  }

  function isBlank(): boolean {
    const { isDone, pulledFrom } = state.deref().catchUp;
    if (isDone) return false;
    const { others } = membership;
    let relied = 0;
    for (const [giver, pulled] of pulledFrom) {
      if (!pulled.missing.includes(giver) && !hasExpired(giver, pulled, others, pulledFrom)) relied++;
    }
    return relied < Math.max(1, needed);
  }

  /** Whether the peer knows of an earlier incarnation of this node, as far as that is known. */
  function mayRemember(peer: string): boolean {
    const gift = gifts.get(peer);
    return gift === undefined || gift.known.some(({ node }) => node === self);
  }

  function notifyProgress(): void {
    for (const callback of progressed) callback();
  }

  function take(peer: string, pulled: Pulled, votes: Votes): void {
    const { isDone, pulledFrom } = state.deref().catchUp;
    if (isDone && membership.configuration.previous === null) return;
    if (pulled.incarnation < incarnations.latestOf(peer)) return;
    const before = pulledFrom.get(peer);
    // What was given with fewer reserves stays: a later gift knows of later restarts and would outdate others.
    if (
      before !== undefined &&
      before.missing.length <= pulled.missing.length &&
      !hasExpired(peer, before, membership.others, pulledFrom)
    ) {
      return;
    }
    state.swap((current) => {
      const { catchUp, membership: held } = current;
      const merged = isDone ? held.votes : mergeVotes(held.votes, votes);
      return completed(
        withParts(current, {
          membership: merged === held.votes ? held : { ...held, votes: merged },
          catchUp: { isDone: catchUp.isDone, pulledFrom: catchUp.pulledFrom.set(peer, pulled) },
        }),
      );
    });
  }

  // What was given in another configuration was given by others, of other keys. All must be asked again.
  membership.onMove(() => gifts.clear());
  // Alone, or the only replica of everything: there is nobody to wait for.
  state.swap(completed);

  return {
    isDone: () => state.deref().catchUp.isDone,
    mayVote: (key) => state.deref().catchUp.isDone || mayVoteEarly(key),
    mayVoteOnMembers() {
      const { isDone, pulledFrom } = state.deref().catchUp;
      return isDone || knowsVotes(pulledFrom);
    },
    missing: () => missingOf(state.deref()),
    outdated() {
      const { isDone, pulledFrom } = state.deref().catchUp;
      if (isDone) return NONE;
      const { others } = membership;
      return others.filter((peer) => {
        const pulled = pulledFrom.get(peer);
        return pulled !== undefined && hasExpired(peer, pulled, others, pulledFrom);
      });
    },
    notePulled(peer, pulled, votes) {
      gifts.set(peer, pulled);
      take(peer, pulled, votes);
      if (!isFirst && state.deref().catchUp.isDone) isFirst = !membership.others.some(mayRemember);
      notifyProgress();
    },
    isBlank,
    reserves: () => (isBlank() ? [self, ...membership.others] : missingOf(state.deref())),
    lastGift: (peer) => gifts.get(peer),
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
      gifts.clear();
      state.swap((current) => withParts(current, { catchUp: { isDone: false, pulledFrom: Map() } }));
    },
  };
}

/** Of a group in which majorities confirm: from how many others a member must have taken over all. */
export function neededOf(groupSize: number): number {
  return Math.min(Math.ceil(groupSize / 2), groupSize - 1);
}

/** Whether a giver could vote, with this group, when it gave. */
function isReliable(giver: string, { missing }: Pulled, group: readonly string[], enough: number): boolean {
  if (missing.length === 0) return true;
  let relied = 0;
  for (const replica of group) if (replica !== giver && !missing.includes(replica)) relied++;
  return relied >= enough;
}

/** True when one of the others gave knowing of a newer incarnation of this giver. */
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
