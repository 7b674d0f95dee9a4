import type { CacheRecord } from "../../../src/index.ts";
import { compareVersions, formatVersion } from "../../../src/base/version.ts";
import type { Insight, Vote } from "../../../src/base/witness.ts";
import { ask, type ClusterView, votesOn } from "./cluster-view.ts";
import { FLUSH_EPOCHS } from "../../../src/base/configuration.ts";
import { isFlushable } from "../../../src/base/key-names.ts";

/**
 * Checks that no read quorum can miss an acknowledged write: there must never be a full quorum of replicas
 * with only older versions.
 *
 * @param readers the size of a read quorum
 */
export function missedWrite(view: ClusterView, key: string, readers: number): string | null {
  const { nodes, confirmed } = view;
  const { record, epoch = Infinity } = confirmed.get(key) ?? {};
  if (record === undefined || !mayLack(nodes, record, readers)) return null;
  // Whether the replica holds a value that a loader stored after a flush. Its version counter may
  // legitimately be lower than that of the confirmed write, if the load ran on a replica that missed the
  // write.
  const isLoadAfterFlush = (vote: Vote): boolean =>
    vote.record?.version.node === "" && vote.epoch - epoch >= FLUSH_EPOCHS - 1 && isFlushable(key);
  const replicas = enoughOf(
    nodes,
    key,
    readers,
    (vote) => isOutdated(vote, record, view) && !isLoadAfterFlush(vote),
  );
  if (!replicas) return null;
  const said = [...replicas].map(([replica, vote]) => sayVote(replica, vote));
  return `a read can miss ${formatVersion(record.version)} of "${key}", which was confirmed: ${said.join(", ")}`;
}

/**
 * Whether at least `count` nodes hold neither the record nor a newer one. This is cheaper than collecting
 * their votes.
 */
function mayLack(nodes: ClusterView["nodes"], { key, version }: CacheRecord, count: number): boolean {
  const question = ({ heldOf }: Insight) => heldOf?.(key);
  let lacking = nodes.size;
  for (const node of nodes.values()) {
    const held = node.isUp ? ask(node, question) : null;
    if (held !== null && compareVersions(held.version, version) >= 0 && --lacking < count) return false;
  }
  return true;
}

/**
 * Checks that no later read can miss a version that a read has returned, for policies whose reads write back.
 * A client would see this bug only by reading from just the wrong replicas before the write finishes.
 *
 * @param version the version that the read returned
 */
export function missedRead(view: ClusterView, key: string, version: string, readers: number): string | null {
  const { nodes } = view;
  const record = heldIn(nodes, key, version);
  const replicas = record && enoughOf(nodes, key, readers, (vote) => isOutdated(vote, record, view));
  if (!replicas) return null;
  const said = [...replicas].map(([replica, vote]) => sayVote(replica, vote));
  return `a read has returned ${version} of "${key}", and the next one can miss it: ${said.join(", ")}`;
}

function heldIn(nodes: ClusterView["nodes"], key: string, version: string): CacheRecord | undefined {
  for (const node of nodes.values()) {
    const held = ask(node, ({ heldOf }) => heldOf?.(key));
    if (held !== null && formatVersion(held.version) === version) return held;
  }
  return undefined;
}

/**
 * Checks the version of a load that found no record. It must be above every version that the replicas have
 * purged, but no higher than necessary. Otherwise a concurrent write picks a lower version and is lost.
 *
 * @param writers the number of replicas that a write queries for versions
 */
export function tooFarAhead(
  { nodes }: ClusterView,
  { key, version }: CacheRecord,
  writers: number,
): string | null {
  const { node, counter } = version;
  // This check applies only to a value that was loaded for a key without a record. Only the version of such a
  // value has an empty node name.
  if (node !== "") return null;
  const replicas = enoughOf(nodes, key, writers, ({ record, forgotten, forgottenEver = forgotten }) => {
    const heldNothing = record === null || (record.version.node === "" && record.version.counter === counter);
    return heldNothing && forgottenEver < counter - 1;
  });
  if (replicas === null) return null;
  const said = [...replicas].map(([replica, { forgotten }]) => `${replica} had forgotten ${forgotten}`);
  return `a load of "${key}" got the version ${formatVersion(version)}, and a write may get a lower one: ${said.join(", ")}`;
}

/**
 * Returns the replicas whose votes meet the condition, if every replica group has `needed` of them. Otherwise
 * returns null.
 */
function enoughOf(
  nodes: ClusterView["nodes"],
  key: string,
  needed: number,
  meets: (vote: Vote) => boolean,
): ReadonlyMap<string, Vote> | null {
  const votes = votesOn(nodes, key).filter(
    ({ node, vote }) => vote.owners.nodes.includes(node.id) && meets(vote),
  );
  if (votes.length < needed) return null;
  const byReplica = new Map(votes.map(({ node, vote }) => [node.id, vote]));
  const byEpoch = new Map(votes.map(({ vote }) => [vote.epoch, vote.owners]));
  for (const [epoch, { nodes: replicas, groups }] of byEpoch) {
    const meeting = new Map<string, Vote>();
    for (const replica of replicas) {
      const vote = byReplica.get(replica);
      if (vote?.epoch === epoch) meeting.set(replica, vote);
    }
    const isEnough = (places: readonly number[]): boolean =>
      places.filter((place) => meeting.has(replicas[place] as string)).length >= needed;
    if (groups.every(isEnough)) return meeting;
  }
  return null;
}

/**
 * Whether a replica's response is older than the record. An empty response is up to date only if the replica
 * has purged that record or a later one.
 */
function isOutdated(
  { record, forgotten }: Vote,
  { key, version }: CacheRecord,
  { dropped, mayDropUnseen }: ClusterView,
): boolean {
  if (record !== null) return compareVersions(record.version, version) < 0;
  return forgotten < version.counter || ((dropped.get(key) ?? 0) < version.counter && !mayDropUnseen());
}

function sayVote(replica: string, { record }: Vote): string {
  return `${replica} has ${record === null ? "nothing" : formatVersion(record.version)}`;
}

/**
 * Checks that a node that lost its state votes on a key only after it has fetched the other replicas'
 * records. Otherwise a read finds an old value if its quorum is this node and the one that missed the write.
 */
export function votesTooEarly(view: ClusterView, key: string): string | null {
  const { nodes, confirmed } = view;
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
    if (vote === null || !isOutdated(vote, record, view)) continue;
    const { nodes: asked, groups } = vote.owners;
    // Skip the node if a membership change has completed since it lost its state, because the key may have
    // moved to other replicas.
    if (vote.epoch - emptied.epoch >= groups.length) continue;
    const replicas = (groups[0] ?? []).map((place) => asked[place] as string);
    if (!replicas.includes(id) || replicas.length === 1) continue;
    if (replicas.every((replica) => replica === id || holds(replica))) {
      return `${id} had lost its memory, and votes on "${key}" without ${formatVersion(record.version)}, which the others hold`;
    }
  }
  return null;
}
