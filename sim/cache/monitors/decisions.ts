/**
 * Checks that nodes agree on the cluster's membership. If they disagree, each part of the cluster continues
 * on its own, and clients notice only if they write the same key in both parts.
 */
import { type Configuration, haveSameMembers, type Member } from "../../../src/base/configuration.ts";
import { type ClusterView, configurationOf, type SeenNode } from "./cluster-view.ts";

/**
 * Checks that each epoch has only one member set. Epoch 1 is exempt, because nodes may still be discovering
 * each other.
 */
export function decidedTwice({ nodes }: Pick<ClusterView, "nodes">, self: SeenNode): string | null {
  const own = configurationOf(self);
  if (own === null || own.epoch === 1) return null;
  for (const other of nodes.values()) {
    const theirs = other.isUp ? configurationOf(other) : null;
    if (theirs?.epoch !== own.epoch || isSame(own, theirs)) continue;
    const [here, there] = [own, theirs].map(membersText);
    return `in epoch ${own.epoch}, the members are ${here} for ${self.id}, and ${there} for ${other.id}`;
  }
  return null;
}

function isSame(a: Configuration, b: Configuration): boolean {
  const before = [a, b].map(({ previous }) => previous ?? []) as [readonly Member[], readonly Member[]];
  return haveSameMembers(a.members, b.members) && haveSameMembers(...before);
}

function membersText({ members, previous }: Configuration): string {
  const [now, before] = [members, previous ?? []].map((list) => list.map(({ id }) => id).join(", "));
  return before === "" ? `${now}` : `${now} after ${before}`;
}
