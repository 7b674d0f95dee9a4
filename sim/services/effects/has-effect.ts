/** Decides whether a request has written something, from what changed while it was served. */

/**
 * An observed write or outgoing call of a program. Unlike an `Effect`, it has no row data, so no store has to
 * be read.
 */
export interface SeenChange {
  /**
   * Where the change happened: a file path, or a machine name plus the kind of call, such as a statement
   * without its values.
   */
  readonly place: string;
  /** The table or collection for a database write. Otherwise the same as `place`. */
  readonly target: string;
  /**
   * Whether the write went to an SQL or MongoDB server. Writes to keys or files may be only sessions or
   * temporary copies.
   */
  readonly isInDatabase: boolean;
}

/** Starts watching, and returns a function that lists the changes made since then. */
export type WatchChanges = () => () => SeenChange[];

/**
 * Matches bookkeeping data such as sessions and logs, which even a rejected request may change, as with a
 * flash message.
 */
const BOOKKEEPING = /sess(?=ion|id|(?![a-z]))|limit|attempt|audit|(?<![a-z])log(?=s?(?![a-z]))/i;

const countOf = (changes: readonly SeenChange[], place: string): number =>
  changes.filter((each) => each.place === place).length;

/**
 * @param label the request's label, such as `POST /notes`
 * @param ofReads the changes of each successful read request. Changes that most reads make, like "last seen",
 * are ignored.
 */
export function hasEffect(
  label: string,
  changes: readonly SeenChange[],
  ofReads: readonly (readonly SeenChange[])[],
): boolean {
  const usualCount = (place: string): number =>
    ofReads.map((each) => countOf(each, place)).toSorted((a, b) => a - b)[(ofReads.length - 1) >> 1] ?? 0;
  return changes.some(
    ({ place, target }) =>
      // Ignore writes to session or log tables, unless the route's name mentions them, which makes them the
      // service's real data.
      label.toLowerCase().includes(BOOKKEEPING.exec(target)?.[0].toLowerCase() ?? "") &&
      countOf(changes, place) > usualCount(place),
  );
}

/**
 * Like `hasEffect`, but counts only database writes. Used for ambiguous requests, such as a search or a form
 * that redirects.
 */
export const hasEffectInDatabase: typeof hasEffect = (label, changes, ofReads) =>
  hasEffect(
    label,
    changes.filter(({ isInDatabase }) => isInDatabase),
    ofReads,
  );
