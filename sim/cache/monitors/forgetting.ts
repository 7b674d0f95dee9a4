/** Replicas forget together what is past its use. These are the mistakes by which it comes back. */
import type { CacheRecord } from "../../../src/index.ts";
import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import { ask, type ClusterView, mustResynchronize, type SeenNode, standingOf } from "./cluster-view.ts";

/** A replica forgets that a key was deleted only when no other replica will keep anything older. That would come back. */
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

/** Follows what a node has forgotten. */
export interface ForgettingWatch {
  /** The node has dropped the record. */
  forgot(record: CacheRecord): void;
  /** The node holds the record now. Returns what is wrong, if anything. */
  holds(record: CacheRecord): string | null;
}

/**
 * When a replica forgets a record, none has anything older, so nobody can give it that ever after. Another replica may give it the same
 * record again, if that has not heard yet that it may be forgotten. In another incarnation the node begins from nothing, and so may all others.
 *
 * A write that comes later may have a lower version under `paxos`: who has not heard of the last ballot goes on with an earlier one. The
 * replicas that have promised the last one refuse that, so too few take it, and it is tried again.
 */
export function createForgettingWatch({ firstHeld }: ClusterView, self: SeenNode): ForgettingWatch {
  /** By key: what was forgotten last, and how many records any node had held by then. */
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
