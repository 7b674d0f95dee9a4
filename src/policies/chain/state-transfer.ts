/**
 * Lets a replica fetch the writes that it missed in a membership change. A change completes once a majority
 * of each key's new replicas has its records, so that a dying node cannot block it. The other replicas may
 * lack committed writes, so until they have copied the records from a majority, they can be relied on only as
 * part of a majority.
 */
import { majorityOf } from "../../replication/membership/placement.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";

/**
 * Returns a function that says whether this node has all writes of earlier epochs, and starts to copy them if
 * not.
 */
export function createStateTransfer(kit: PolicyKit): () => boolean {
  const { membership, catchUp, clock } = kit;
  const spare = membership.replication - majorityOf(membership.replication);
  /** For each peer, the earliest time at which another copy may begin. */
  const nextMs = new Map<string, number>();
  let isWhole = membership.epoch === 1;

  membership.onLeave((next) => {
    isWhole = next.epoch === membership.epoch + 1 && kit.handover.hasTakenOver();
    nextMs.clear();
  });

  function copyFrom(peer: string): void {
    if (clock.now().monoMs < (nextMs.get(peer) ?? -Infinity)) return;
    nextMs.set(peer, Infinity);
    kit.copyFrom(peer, () => nextMs.set(peer, clock.now().monoMs + kit.timing.repairMs));
  }

  return () => {
    if (isWhole || membership.configuration.previous !== null || !catchUp.isDone()) return isWhole;
    const missing = membership.others.filter((peer) => catchUp.lastGift(peer)?.missing.length !== 0);
    isWhole = missing.length <= spare;
    if (!isWhole) for (const peer of missing) copyFrom(peer);
    return isWhole;
  };
}
