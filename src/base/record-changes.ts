/**
 * Tracks which changes a record contains, so that a retried change is not applied twice.
 *
 * A proposer that retries may find that others have changed the key meanwhile, building either on its change
 * or on the state before it. So a record lists the last change of each node. That is enough, because a node
 * makes one change of a key at a time. A record that only one node has changed needs no list.
 *
 * A touch keeps the value of an earlier write, and names that write in its revision. A load that began before
 * the touch can then tell that no new value was written.
 */
import type { CacheRecord } from "./record.ts";
import { compareVersions, type Version } from "./version.ts";

type Changed = Pick<CacheRecord, "version" | "changes">;

/**
 * A record lists the changes of at most this many nodes. If more nodes change a key, one of them may not
 * learn whether its change was applied. So simulations must not lower this limit.
 */
export const CHANGES_MAX = 8;

/**
 * Returns the version of the change that produced the record's content. The record's own version may be
 * newer, if Paxos accepted the same content again under a later ballot.
 */
export function lastChange({ version, changes }: Changed): Version {
  return changes?.[0] ?? version;
}

/**
 * Returns the node that made the last change. A version's `revision` field identifies that node only in
 * records without `changes`. In other records, it identifies the write whose value was kept.
 */
export function authorOf(record: Changed): Pick<Version, "node" | "incarnation"> {
  const change = lastChange(record);
  if (record.changes !== undefined) return change;
  return change.revision?.touch ?? change.revision ?? change;
}

/** Returns the `changes` for a copy of the record that is accepted again under a new version. */
export function sameChanges({ version, changes }: Changed): readonly Version[] {
  return changes ?? [version];
}

/**
 * Returns the `changes` entry for a touch, which changes only the TTL. The entry is the touch's ballot, and
 * its `revision` field identifies the write whose value is kept.
 */
export function touchOf(before: Changed, ballot: Version): Version {
  const { counter: number, node, incarnation } = writeIn(lastChange(before));
  return { ...ballot, revision: { number, node, incarnation } };
}

/** Returns the ballot of the change that produced the record's content. */
export function ballotOf(record: Changed): Version {
  const { counter, node, incarnation } = lastChange(record);
  return { counter, node, incarnation };
}

/**
 * Returns the write that produced a change's value. That is the change itself, unless it is a touch, which
 * only changes the TTL.
 */
export function writeIn(change: Version): Version {
  const { revision } = change;
  if (revision === undefined) return change;
  return { counter: revision.number, node: revision.node, incarnation: revision.incarnation };
}

/** Returns the `changes` of the record that results from applying this change to `before`. */
export function changesWith(change: Version, before: Changed | null): readonly Version[] | undefined {
  if (before === null) return undefined;
  const others = sameChanges(before).filter(({ node }) => node !== change.node);
  const isPlain = others.length === 0 && change.revision === undefined;
  return isPlain ? undefined : [change, ...others].slice(0, CHANGES_MAX);
}

/**
 * A node may try one change several times. Returns the attempt that took effect in the record, or null if
 * none did. Returns `unknown` if so many other nodes have changed the key since that the record no longer
 * shows this.
 */
export function attemptIn<Attempt extends { readonly version: Version }>(
  record: Changed | null,
  attempts: readonly Attempt[],
): Attempt | "unknown" | null {
  const [first] = attempts;
  if (record === null || first === undefined) return null;
  const changes = sameChanges(record);
  const own = changes.find(({ node }) => node === first.version.node);
  if (own !== undefined) return attempts.find(({ version }) => compareVersions(version, own) === 0) ?? null;
  const oldest = changes.at(-1) as Version;
  return changes.length === CHANGES_MAX && compareVersions(oldest, first.version) > 0 ? "unknown" : null;
}
