/**
 * Which changes a record contains.
 *
 * Whoever proposes a change and hears from too few may find, when it asks again, that others have gone on meanwhile: from its
 * change, or from what was there before. To make the change again in the first case would be to make it twice. So a record
 * says which changes led to it, as far as that still matters: a node makes one change of a key at a time, so the last one
 * of each node reports all of them. A record that nobody else has changed says so by its version alone.
 *
 * A touch is a change that leaves the value of an earlier write. As its revision it names that write, so that a load which began
 * before it knows that nothing else was written.
 */
import type { CacheRecord } from "./record.ts";
import { compareVersions, type Version } from "./version.ts";

type Changed = Pick<CacheRecord, "version" | "changes">;

/**
 * Of so many nodes, those that changed the key last, a record names the last change. This is none of the sizes that a simulation
 * may choose: where more nodes change a key, one of them may not learn whether its change was made.
 */
export const CHANGES_MAX = 8;

/** The change that made the record what it is. Its version may be newer, since it may have been accepted again. */
export function lastChange({ version, changes }: Changed): Version {
  return changes?.[0] ?? version;
}

/** Who made the last change. Only records without changes name that in a revision: see `src/base/version.ts`. */
export function authorOf(record: Changed): Pick<Version, "node" | "incarnation"> {
  const change = lastChange(record);
  if (record.changes !== undefined) return change;
  return change.revision?.touch ?? change.revision ?? change;
}

/** What a record contains that is accepted again under another version, and stays what it is. */
export function sameChanges({ version, changes }: Changed): readonly Version[] {
  return changes ?? [version];
}

/** How a change stands in a record if it leaves the value that was there before. */
export function touchOf(before: Changed, ballot: Version): Version {
  const { counter: number, node, incarnation } = writeIn(lastChange(before));
  return { ...ballot, revision: { number, node, incarnation } };
}

/** The ballot by which the record got what it has. */
export function ballotOf(record: Changed): Version {
  const { counter, node, incarnation } = lastChange(record);
  return { counter, node, incarnation };
}

/** The write that a touch has left, or the change itself. */
export function writeIn(change: Version): Version {
  const { revision } = change;
  if (revision === undefined) return change;
  return { counter: revision.number, node: revision.node, incarnation: revision.incarnation };
}

/** What a record contains that this change makes from the one before. */
export function changesWith(change: Version, before: Changed | null): readonly Version[] | undefined {
  if (before === null) return undefined;
  const others = sameChanges(before).filter(({ node }) => node !== change.node);
  const isPlain = others.length === 0 && change.revision === undefined;
  return isPlain ? undefined : [change, ...others].slice(0, CHANGES_MAX);
}

/**
 * Which of these attempts of one node at one change the record contains, at most one; `unknown` if so many others have
 * changed the key since that the record does not say.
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
