/**
 * Replicas jointly purge tombstones and expired records. These checks detect mistakes that would bring old
 * values back.
 */
import type { CacheRecord } from "../../../src/index.ts";
import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import { ask, type ClusterView, mustResynchronize, type SeenNode, standingOf } from "./cluster-view.ts";

/**
 * Checks that a replica purges a tombstone only when no other replica keeps an older record, which would
 * otherwise come back.
 */
export function forgottenTooEarly(
  { nodes }: ClusterView,
  self: SeenNode,
  { key, version }: CacheRecord,
): string | null {
  const replicas = ask(self, ({ voteOn }) => voteOn?.(key))?.owners.nodes ?? [];
  for (const replica of replicas) {
    const node = nodes.get(replica);
    const held = node && ask(node, ({ heldOf }) => heldOf?.(key));
    if (!held || compareVersions(held.version, version) >= 0 || mustResynchronize(node, self)) continue;
    const kept = `${replica} still had ${formatVersion(held.version)}`;
    return `${self.id} forgot ${formatVersion(version)} of "${key}", and ${kept}`;
  }
  return null;
}

export interface ForgettingWatch {
  forgot(record: CacheRecord): void;
  /**
   * Called when the node stores a record. Returns a description of the violation if the record is older than
   * one that the node has purged, and otherwise null.
   */
  holds(record: CacheRecord): string | null;
}

/**
 * Checks that a node never stores a record older than one that it has purged. A replica purges a record only
 * when no replica has an older one. The same record may come back from a replica that has not yet learned
 * that it can be purged. A new incarnation resets the check, because all nodes may have restarted empty.
 *
 * Under `paxos`, a later write may have a lower version, because a proposer that missed the last ballot
 * continues with an earlier one. The replicas that promised the last ballot reject that write, so it misses
 * its quorum and is retried.
 */
export function createForgettingWatch({ firstHeld }: ClusterView, self: SeenNode): ForgettingWatch {
  /**
   * For each key, the last version that this node purged, and how many distinct records the whole cluster had
   * stored up to that purge.
   */
  const forgotten = new Map<string, { readonly version: Version; readonly heldBefore: number }>();
  let incarnation: number | null = null;

  function lastOf(key: string) {
    const present = standingOf(self)?.incarnation ?? null;
    if (present !== incarnation) forgotten.clear();
    incarnation = present;
    return forgotten.get(key);
  }

  return {
    forgot({ key, version }) {
      const last = lastOf(key);
      const isReplica = ask(self, ({ voteOn }) => voteOn?.(key))?.owners.nodes.includes(self.id) === true;
      if (!isReplica || (last !== undefined && compareVersions(version, last.version) <= 0)) return;
      forgotten.set(key, { version, heldBefore: firstHeld.size });
    },
    holds({ key, version }) {
      const name = `${formatVersion(version)} ${key}`;
      const place = firstHeld.get(name) ?? firstHeld.size;
      firstHeld.set(name, place);
      const last = lastOf(key);
      if (last === undefined || place >= last.heldBefore || compareVersions(version, last.version) >= 0)
        return null;
      return `${self.id} holds ${formatVersion(version)} of "${key}" again, though it had forgotten ${formatVersion(last.version)}`;
    },
  };
}
