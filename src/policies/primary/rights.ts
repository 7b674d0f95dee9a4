/**
 * Decides which keys this node may lead without first taking them over from the other replicas.
 *
 * Only a replica in the current configuration may lead a key; during a membership change, only one in the new
 * configuration. The first such replica needs no takeover if no other node can have acknowledged a write that
 * it lacks:
 *
 * - In the first configuration, if it has nothing to catch up on (see `CatchUpWatch.begin`).
 * - Later, if it has received the records of every previous member, each of which had entered the joint
 *   configuration and stopped leading the key by then.
 * - In a joint configuration, if it was already the first replica and needed no takeover.
 *
 * Otherwise, or once another leader is known, a takeover is needed (see `Leadership`). A node that enters a
 * configuration without reaching every previous member reports that, because their last acknowledged writes
 * may be lost.
 */
import { type Configuration, includes, type Owners, beginsAfter, finalOf } from "../../base/configuration.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";

export interface Rights {
  /**
   * Whether this node may lead the key without first taking it over from other replicas, provided that it
   * knows of no other leader.
   */
  holds(key: string): boolean;
}

/** Returns the replicas that may lead a key, in order of preference. */
export function leadersAmong({ nodes, groups }: Owners): readonly string[] {
  const present = groups.at(-1);
  return groups.length === 1 || present === undefined
    ? nodes
    : present.map((place) => nodes[place] as string);
}

/** Whether requests should go to this replica: it is not suspected, and has not announced that it stops. */
export function isAvailable({ state, departures }: PolicyKit, replica: string): boolean {
  return state.deref().nodes.get(replica)?.isSuspected !== true && departures.stageOf(replica) === null;
}

export function createRights({ self, catchUp, membership, handover, hooks }: PolicyKit): Rights {
  const { configuration } = membership;
  let isWhole = configuration.epoch === 1 && includes(configuration.members, self);

  function leave(next: Configuration): void {
    const { epoch, previous } = membership.configuration;
    const isJoint = next.previous !== null;
    if (previous === null && beginsAfter(membership.configuration, next)) return;
    if (!includes(isJoint ? next.previous : next.members, self)) {
      // A joining node has yet to receive the existing records.
      isWhole = false;
      return;
    }
    // Decide whether the current membership change ran to completion. The next change may have begun before
    // this node learned that it had.
    const isCompleted =
      previous !== null &&
      (isJoint ? beginsAfter(finalOf(membership.configuration), next) : next.epoch === epoch + 1);
    isWhole = isCompleted && handover.missing().length === 0 && catchUp.isFirst();
    // Report that writes may have been lost in the takeover. Members that were still catching up are no
    // reason for this: they have handed over all writes that they acknowledged, or have reported
    // "memory-lost" themselves.
    if (!isCompleted || handover.unheard().length > 0) hooks.sometimes("took-over-part");
  }

  membership.onLeave(leave);
  return {
    holds(key) {
      if (!isWhole || !catchUp.isFirst()) return false;
      const replicas = membership.quorumsOf(key);
      // During a membership change, `nodes[0]` is the first replica of the old configuration.
      return replicas.nodes[0] === self && leadersAmong(replicas)[0] === self;
    },
  };
}
