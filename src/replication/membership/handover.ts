/**
 * When a change of members may be completed: from then on the old replicas of a key are not asked any more.
 *
 * Whatever was confirmed before the change is held by a majority of the key's old replicas. A new replica that has what a
 * majority of them holds has it too, provided that none of these confirms anything in the old way afterwards: so
 * only what was given by a node that is in the joint configuration, and refuses older requests, counts. (Records are
 * pulled by nodes of the same epoch only.) What is confirmed meanwhile is confirmed by a majority of the new replicas
 * as well.
 *
 * So when a majority of each key's new replicas have taken over, every majority of them holds, with one member at
 * least, all that was ever confirmed. (Where a policy confirms with other numbers, it says of how many: `Handover`.) Givers must be able to vote themselves, and have been alive together: as for a
 * node that catches up, and for the same reasons (see `CatchUpWatch`).
 */
import { includes } from "../../base/configuration.ts";
import { type CatchUpWatch, isOutdated } from "../quorum/catch-up.ts";
import type { Membership } from "./membership.ts";
import { majorityOf } from "./placement.ts";
import type { Standing, Standings } from "./roll-call.ts";
import type { Atom } from "@phyxius/atom";
import type { CacheState } from "../../base/state.ts";

/** How many of a key's N replicas a change of members needs. */
export interface Handover {
  /** Of its old replicas: from so many a new one must have taken over all that they hold. */
  readonly givers: number;
  /** Of its new replicas: so many must have done that. */
  readonly takers: number;
  /**
   * For a policy that would rather go on than wait: whoever gave what it had has given, though it may have forgotten
   * something itself; and down to majorities nobody waits for a node that is suspected to be gone.
   */
  readonly isBestEffort?: boolean | undefined;
}

export interface HandoverWatch {
  /**
   * Whether a change that begins now can be completed, as far as these answers of the other members show: enough of them are there,
   * with all that they own. One that began without them would hold up everybody, as nobody could take over what they lack.
   */
  readonly canBegin: (standings: Standings) => boolean;
  /** Whether it can be completed without what these members hold. */
  canSpare(members: readonly string[]): boolean;
  /** True for a new member that has what enough of the old replicas of its keys hold. */
  hasTakenOver(): boolean;
  /** Of how many new members it must be known that they have taken over, as things are. */
  readonly takersNeeded: () => number;
  /** How many members must refuse an earlier epoch, so that no read or write can end in it. */
  readonly fencesNeeded: () => number;
  /** The same without leaving out those who are suspected to be gone. */
  readonly fencesWanted: () => number;
  /** Old members from which this node, a new member, has yet to pull; empty while no change is under way. */
  missing(): readonly string[];
  /** Old members that have not handed over their records. Unlike `missing`, it omits those that did so while still catching up. */
  unheard(): readonly string[];
}

const NONE: readonly string[] = [];

export function createHandover(
  self: string,
  state: Atom<CacheState>,
  membership: Membership,
  catchUp: CatchUpWatch,
  handover?: Handover,
): HandoverWatch {
  const { replication } = membership;
  const majority = majorityOf(replication);
  const { givers, takers, isBestEffort = false } = handover ?? { givers: majority, takers: majority };

  /** @param acceptsReserves from a giver that misses something itself */
  function missingWith(acceptsReserves: boolean): readonly string[] {
    const { members, previous } = membership.configuration;
    if (previous === null || !includes(members, self)) return NONE;
    const { pulledFrom } = state.deref().catchUp;
    const old = previous.map(({ id }) => id);
    return old.filter((id) => {
      if (id === self) return !acceptsReserves && !catchUp.isDone();
      const pulled = pulledFrom.get(id);
      if (pulled === undefined || acceptsReserves) return pulled === undefined;
      return pulled.missing.length > 0 || isOutdated(id, pulled, old, pulledFrom);
    });
  }

  /** With no more than so many of the group left out, `needed` of the replicas of any key are not. */
  function spareOf(needed: number, suspects: number): number {
    const spare = replication - needed;
    return isBestEffort ? Math.min(Math.max(spare, suspects), replication - majority) : spare;
  }

  function suspectsAmong(nodes: readonly string[]): number {
    const { nodes: known } = state.deref();
    return nodes.filter((id) => known.get(id)?.isSuspected === true).length;
  }

  /** Among so many members are `needed` replicas of every key. */
  function membersFor(needed: number): number {
    const members = membership.configuration.members.map(({ id }) => id);
    return members.length - spareOf(needed, suspectsAmong(members));
  }

  function canSpare(members: readonly string[]): boolean {
    return members.length <= spareOf(givers, suspectsAmong(members));
  }

  /** Whether what the member holds can be taken over. */
  function canGive(standing: Standing | null | undefined): boolean {
    return standing ? isBestEffort || standing.missing.length === 0 : false;
  }

  return {
    canBegin(standings) {
      const members = membership.configuration.members.map(({ id }) => id);
      const lacking = members.filter((id) =>
        id === self ? !isBestEffort && !catchUp.isDone() : !canGive(standings.get(id)),
      );
      return canSpare(lacking);
    },
    canSpare,
    missing: () => missingWith(false),
    unheard: () => missingWith(true),
    hasTakenOver() {
      const { members, previous } = membership.configuration;
      if (previous === null || !includes(members, self)) return false;
      const left = missingWith(isBestEffort);
      return canSpare(left);
    },
    takersNeeded: () => membersFor(takers),
    fencesNeeded: () => membersFor(Math.max(givers, takers)),
    fencesWanted: () => membership.configuration.members.length - replication + Math.max(givers, takers),
  };
}
