import type { CacheRecord } from "../../../src/index.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { ask, type ClusterView, type SeenNode } from "./cluster-view.ts";

/** No operation has this number. */
const NONE = 0;

/**
 * When a majority of the replicas of a key have lost their memory, one of them deletes what is left of it: nobody can tell whether
 * that was replaced. Other values must stay. Clients cannot notice, since they do not know which keys have lost so many replicas.
 */
export function buriedTooEarly(
  { nodes }: Pick<ClusterView, "nodes">,
  self: SeenNode,
  { key, value, operation, version, changes }: CacheRecord,
): string | null {
  if (value !== null || operation !== NONE || version.node !== self.id) return null;
  // Later on, the same deletion is confirmed under other versions.
  if (changes !== undefined) return null;
  if (ask(self, ({ voteOn }) => voteOn?.(key)) !== null) {
    return `${self.id} gave up the value of "${key}", though it had all that it needed to vote on it`;
  }
  const votes = [...nodes.values()].flatMap((node) => {
    const vote = node.isUp ? ask(node, ({ voteOn }) => voteOn?.(key)) : null;
    return vote === null ? [] : [{ id: node.id, owners: vote.owners }];
  });
  const replicas = votes[0]?.owners.nodes ?? [];
  const able = votes.map(({ id }) => id).filter((id) => replicas.includes(id));
  if (able.length < majorityOf(replicas.length)) return null;
  return `${self.id} gave up the value of "${key}", which ${able.join(" and ")} had not lost`;
}
