import type { CacheRecord } from "../../../src/index.ts";
import { compareVersions, formatVersion } from "../../../src/base/version.ts";
import type { Insight, Vote } from "../../../src/base/witness.ts";
import { ask, type ClusterView, votesOn } from "./cluster-view.ts";
import { FLUSH_EPOCHS } from "../../../src/base/configuration.ts";
import { isFlushable } from "../../../src/base/key-names.ts";

/**
 * A read asks so many replicas that one of them has what was confirmed. So there are never so many that would answer with
 * something older.
 *
 * @param readers how many replicas answer a read
 */
export function missedWrite(
  { nodes, confirmed, dropped }: ClusterView,
  key: string,
  readers: number,
): string | null {
  const { record, epoch = Infinity } = confirmed.get(key) ?? {};
  if (record === undefined || !mayLack(nodes, record, readers)) return null;
  // A replica that missed the write does not know its counter, so a load after a flush may get a lower one.
  const isLoadAfterFlush = (vote: Vote): boolean =>
    vote.record?.version.node === "" && vote.epoch - epoch >= FLUSH_EPOCHS - 1 && isFlushable(key);
  const replicas = enoughOf(
    nodes,
    key,
    readers,
    (vote) => isOutdated(vote, record, dropped) && !isLoadAfterFlush(vote),
  );
  if (!replicas) return null;
  const said = [...replicas].map(([replica, vote]) => sayVote(replica, vote));
  return `a read can miss ${formatVersion(record.version)} of "${key}", which was confirmed: ${said.join(", ")}`;
}

/** Whether at least `count` nodes hold neither the record nor a newer one. This is cheaper than collecting their votes. */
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
 * Where reads write back, what one read has returned is as safe as a confirmed write. Otherwise the next read may find something older,
 * which a client sees only if it asks the right replicas before the write has ended.
 *
 * @param version as the read has named it
 */
export function missedRead(
  { nodes, dropped }: ClusterView,
  key: string,
  version: string,
  readers: number,
): string | null {
  const record = heldIn(nodes, key, version);
  const replicas = record && enoughOf(nodes, key, readers, (vote) => isOutdated(vote, record, dropped));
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
 * A load that has found nothing comes after all that the replicas have forgotten. It must not come after more than that: a write at
 * the same time hears of no higher version, and is lost.
 *
 * @param writers how many replicas a write hears of versions from
 */
export function tooFarAhead(
  { nodes }: ClusterView,
  { key, version }: CacheRecord,
  writers: number,
): string | null {
  const { node, counter } = version;
  // Nobody has written what such a load follows.
  if (node !== "") return null;
  const replicas = enoughOf(nodes, key, writers, ({ record, forgotten, forgottenEver = forgotten }) => {
    const heldNothing = record === null || (record.version.node === "" && record.version.counter === counter);
    return heldNothing && forgottenEver < counter - 1;
  });
  if (replicas === null) return null;
  const said = [...replicas].map(([replica, { forgotten }]) => `${replica} had forgotten ${forgotten}`);
  return `a load of "${key}" got the version ${formatVersion(version)}, and a write may get a lower one: ${said.join(", ")}`;
}

/** The replicas whose votes meet the condition, if they are so many in every group of replicas. Otherwise null. */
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

/** A replica without a record is up to date only if that record, or a later one of its key, was really dropped. */
function isOutdated(
  { record, forgotten }: Vote,
  { key, version }: CacheRecord,
  dropped: ClusterView["dropped"],
): boolean {
  if (record !== null) return compareVersions(record.version, version) < 0;
  return Math.min(forgotten, dropped === null ? Infinity : (dropped.get(key) ?? 0)) < version.counter;
}

function sayVote(replica: string, { record }: Vote): string {
  return `${replica} has ${record === null ? "nothing" : formatVersion(record.version)}`;
}

/**
 * A node that has lost its memory votes on a key once it has taken over what the other replicas hold. Otherwise a read finds an old
 * value if it asks this node, and the one that missed the write.
 */
export function votesTooEarly({ nodes, confirmed, dropped }: ClusterView, key: string): string | null {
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
    if (vote === null || !isOutdated(vote, record, dropped)) continue;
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
