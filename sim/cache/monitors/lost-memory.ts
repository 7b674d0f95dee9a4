import { compareVersions, formatVersion } from "../../../src/base/version.ts";
import { ask, type ClusterView } from "./cluster-view.ts";
import { isOutdated } from "./missed-write.ts";

/**
 * A node that has lost its memory votes on a key once it has taken over what the other replicas hold. Otherwise a read finds an old
 * value if it asks this node, and the one that missed the write.
 */
export function votesTooEarly({ nodes, confirmed }: ClusterView, key: string): string | null {
  const newest = confirmed.get(key);
  if (newest === undefined) return null;
  const { record, atUs } = newest;
  const holds = (replica: string): boolean => {
    const other = nodes.get(replica);
    const held = other?.isUp === true ? ask(other, ({ heldOf }) => heldOf?.(key)) : null;
    return held !== null && compareVersions(held.version, record.version) >= 0;
  };
  for (const { id, isUp, insights, emptied } of nodes.values()) {
    if (!isUp || emptied === undefined || atUs >= emptied.atUs) continue;
    const vote = ask({ insights }, ({ voteOn }) => voteOn?.(key));
    if (vote === null || !isOutdated(vote, record)) continue;
    const { nodes: asked, groups } = vote.owners;
    // A new replica need not have everything: others have taken over what it owns. While members change, the old replicas count.
    if (vote.epoch - emptied.epoch >= groups.length) continue;
    const replicas = (groups[0] ?? []).map((place) => asked[place] as string);
    if (!replicas.includes(id) || replicas.length === 1) continue;
    if (replicas.every((replica) => replica === id || holds(replica))) {
      return `${id} had lost its memory, and votes on "${key}" without ${formatVersion(record.version)}, which the others hold`;
    }
  }
  return null;
}
