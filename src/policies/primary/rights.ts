/**
 * Who may lead which keys without asking anybody.
 *
 * Only one of a key's replicas in the present configuration may lead it; while members change, one of its new replicas. The
 * first of them leads it by right if nobody else can have acknowledged anything that it does not hold:
 *
 * - in the first configuration, if its node has nothing to catch up with (see `CatchUpWatch.begin`);
 * - afterwards, if its node has taken over from every member before, each of which was in the joint configuration by
 *   then and did not lead the key any more, unless it is this one itself;
 * - in a joint configuration, if it was the first before as well and had the right.
 *
 * Everybody else asks, and so does it once it has heard of another leader (see `Leadership`). A node that enters a
 * configuration without the word of every member before says so: what these had acknowledged last may be lost.
 */
import { type Configuration, includes, type Owners, beginsAfter, finalOf } from "../../base/configuration.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";

export interface Rights {
  /** Whether this node leads the key when it has heard of no other leader. */
  holds(key: string): boolean;
}

/** The replicas of a key of which one may lead it, the first choice first. */
export function leadersAmong({ nodes, groups }: Owners): readonly string[] {
  const present = groups.at(-1);
  return groups.length === 1 || present === undefined
    ? nodes
    : present.map((place) => nodes[place] as string);
}

export function createRights({ self, catchUp, membership, handover, hooks }: PolicyKit): Rights {
  const { configuration } = membership;
  let isWhole = configuration.epoch === 1 && includes(configuration.members, self);

  function leave(next: Configuration): void {
    const { epoch, previous } = membership.configuration;
    const isJoint = next.previous !== null;
    if (previous === null && beginsAfter(membership.configuration, next)) return;
    if (!includes(isJoint ? next.previous : next.members, self)) {
      // If it is to be a member, it has yet to take over what there is.
      isWhole = false;
      return;
    }
    // The next change may have begun before this node heard of the end of this one.
    const isCompleted =
      previous !== null &&
      (isJoint ? beginsAfter(finalOf(membership.configuration), next) : next.epoch === epoch + 1);
    isWhole = isCompleted && handover.missing().length === 0 && catchUp.isFirst();
    // A member that was still catching up has handed over all that it acknowledged, or else has reported "memory-lost".
    if (!isCompleted || handover.unheard().length > 0) hooks.sometimes("took-over-part");
  }

  membership.onLeave(leave);
  return {
    holds(key) {
      if (!isWhole || !catchUp.isFirst()) return false;
      const replicas = membership.quorumsOf(key);
      // While members change, the first of all is the first of before.
      return replicas.nodes[0] === self && leadersAmong(replicas)[0] === self;
    },
  };
}
