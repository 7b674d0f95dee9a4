/**
 * Decides which records a node keeps when it enters a later configuration: only those of keys that it has
 * owned throughout. While it was not a replica, the others may have deleted a key and collected the
 * tombstone, and its old value would be resurrected.
 *
 * A node that has missed whole changes cannot know what it owned in between, and keeps nothing. This loses no
 * acknowledged write, because those changes completed without counting this node.
 *
 * A flush keeps the replicas, and drops the keys that it deletes.
 */
import {
  type Configuration,
  type KeptKeys,
  includes,
  epochsBetween,
  FLUSH_EPOCHS,
} from "../../base/configuration.ts";
import { createReplicaSets } from "./placement.ts";
import { isFlushable } from "../../base/key-names.ts";

export function hasMissedChanges(from: Configuration, to: Configuration): boolean {
  return to.epoch - (to.previous === null ? 0 : 1) > from.epoch + (from.previous === null ? 0 : 1) + 2;
}

export function createKeptKeys(replication: number, hasFixedOwners: boolean): KeptKeys {
  const keptKeys: KeptKeys = (self, from, to) => {
    // The first and last stable (non-joint) configurations between `from` and `to`.
    const first = {
      epoch: from.epoch + (from.previous === null ? 0 : 1),
      members: from.members,
      previous: null,
    };
    const last = {
      epoch: to.epoch - (to.previous === null ? 0 : 1),
      members: to.previous ?? to.members,
      previous: null,
    };
    if (!hasFixedOwners || last.epoch <= from.epoch) return null;
    if (epochsBetween(from, to) === FLUSH_EPOCHS) {
      const isReplicaHere = keptKeys(self, from, first);
      return (key) => !isFlushable(key) && isReplicaHere?.(key) !== false;
    }
    if (hasMissedChanges(from, to)) return () => false;
    const between = last.epoch === first.epoch ? [last] : [first, last];
    // If this node was a replica of every key in all these configurations, it keeps all records, which null
    // indicates.
    if (between.every(({ members }) => members.length <= replication && includes(members, self))) return null;
    const placements = between.map((each) => createReplicaSets(each, replication));
    return (key) => placements.every((replicasOf) => replicasOf(key).includes(self));
  };
  return keptKeys;
}
