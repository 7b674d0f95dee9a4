/**
 * Decides when a membership change may complete, after which a key's old replicas are no longer consulted.
 *
 * Every write acknowledged before the change is on a majority of the old replicas. A new replica that has
 * copied from such a majority has the write too, provided that those nodes acknowledge nothing in the old
 * configuration afterwards. So a copy counts only if its source is in the joint configuration, which holds
 * because pulls stay within one epoch. Writes during the change are acknowledged by a majority of the new
 * replicas as well.
 *
 * So once a majority of each key's new replicas have copied, every new majority includes every acknowledged
 * write. A policy with other quorum sizes declares them in `Handover`. As in catch-up, the sources must be
 * able to vote themselves, and must have been alive at the same time (see `CatchUpWatch`).
 */
import { includes } from "../../base/configuration.ts";
import { type CatchUpWatch, isOutdated } from "../quorum/catch-up.ts";
import type { Membership } from "./membership.ts";
import { majorityOf } from "./placement.ts";
import type { Standing, Standings } from "./roll-call.ts";
import type { Atom } from "@phyxius/atom";
import type { CacheState } from "../../base/state.ts";

/** How many of a key's N replicas a membership change needs. */
export interface Handover {
  /** The number of old replicas from which a new replica must copy all records. */
  readonly givers: number;
  /** The number of new replicas that must have finished copying. */
  readonly takers: number;
  /**
   * True for a policy that prefers availability. A copy then counts even if its source has lost data, and the
   * change does not wait for suspected nodes as long as a majority remains.
   */
  readonly isBestEffort?: boolean | undefined;
}

export interface HandoverWatch {
  /**
   * Whether the members' reported statuses show that enough of them have complete data to finish a membership
   * change. A change that began without them would block all nodes, because the missing records could not be
   * copied.
   */
  readonly canBegin: (standings: Standings) => boolean;
  /** Whether a change can complete without the records of these members. */
  canSpare(members: readonly string[]): boolean;
  /** Whether this node is a new member that has copied from enough old replicas of its keys. */
  hasTakenOver(): boolean;
  /** The number of new members that must currently confirm that they have finished copying. */
  readonly takersNeeded: () => number;
  /** The number of members that must reject an earlier epoch, so that no read or write can complete in it. */
  readonly fencesNeeded: () => number;
  /** Like `fencesNeeded`, but it also counts the members that are suspected to be down. */
  readonly fencesWanted: () => number;
  /** The old members from which this new member still has to pull. Empty unless a change is in progress. */
  missing(): readonly string[];
  /**
   * The old members that have not handed over their records. Unlike `missing`, it omits members that handed
   * them over while still catching up.
   */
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

  /** @param acceptsReserves whether to count a pull from a peer that has not caught up itself */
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

  /** Returns how many members may be unavailable while every key still has `needed` available replicas. */
  function spareOf(needed: number, suspects: number): number {
    const spare = replication - needed;
    return isBestEffort ? Math.min(Math.max(spare, suspects), replication - majority) : spare;
  }

  function suspectsAmong(nodes: readonly string[]): number {
    const { nodes: known } = state.deref();
    return nodes.filter((id) => known.get(id)?.isSuspected === true).length;
  }

  /**
   * Returns the smallest number such that any set of that many members includes `needed` replicas of every
   * key.
   */
  function membersFor(needed: number): number {
    const members = membership.configuration.members.map(({ id }) => id);
    return members.length - spareOf(needed, suspectsAmong(members));
  }

  function canSpare(members: readonly string[]): boolean {
    return members.length <= spareOf(givers, suspectsAmong(members));
  }

  /** Whether the member can serve as a source for the handover. */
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
