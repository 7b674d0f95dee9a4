/**
 * Derives from a request history which resources must exist and which must not. OpenAPI does not say what a
 * write does: an update may rename or hide a resource, and a deletion may cascade. Resources that any write
 * may have affected are therefore not checked.
 */
import { EXPIRY, MARK_LENGTH_MIN } from "../final-check.ts";
import { type Created, type Exchange, isChange, isNotFound, isSuccess } from "./exchange.ts";
import { indexBy } from "./index-by.ts";
import { leavesOf, textsIn } from "./json.ts";
import { createRelations } from "./relations.ts";
import { mayWrite, type Route } from "./routes.ts";

export interface Expectation {
  readonly creation: Created;
  /** The request that deleted the resource. If absent, the resource must exist. */
  readonly deletion?: Exchange;
  /** Whether a successful read returned this resource, and not another one that reuses its id. */
  readonly isShownBy: (read: Exchange) => boolean;
}

const RANDOM_ID_LENGTH_MIN = 16;

const sentBy = ({ input }: Exchange): string[] => textsIn([input.path, input.query, input.body]);
const isCreated = (exchange: Exchange): exchange is Created =>
  exchange.created !== undefined && exchange.endMs < Infinity;

/**
 * Lists which resources must exist or be gone. @param isUnderstood whether a route's effect on other
 * resources is known
 */
export function expectationsOf(
  exchanges: readonly Exchange[],
  isUnderstood: (route: Route) => boolean,
): Expectation[] {
  // A 4xx may still have had an effect, because many handlers return 400 for any database error. So may a
  // DELETE that got 404, if the service retried it internally.
  const writes = exchanges.filter(
    (each) =>
      each.route.method === "DELETE" || (mayWrite(each.route) && !isNotFound(each) && each.status !== 401),
  );
  const creations = exchanges.filter(isCreated);
  const senders = indexBy(writes, sentBy);
  const sends = (write: Exchange, value: string): boolean => sentBy(write).includes(value);
  const writesAt = indexBy(writes, ({ path }) => [path]);
  const creationsOf = indexBy(creations, ({ created }) => [created.path]);
  const claimsOf = indexBy(writes, ({ created }) => [created?.path]);
  const unknown = writes.filter((write) => isSuccess(write) && !isUnderstood(write.route));
  const posts = writes.filter(({ route }) => route.method === "POST");
  const hasDeleted = (write: Exchange): boolean => write.route.method === "DELETE" && isSuccess(write);
  const relations = createRelations(writes, creations);
  const latestFirst = writes.toSorted((a, b) => Number(a.endMs < b.endMs) - Number(a.endMs > b.endMs));
  const lastWritesTo = relations.reaching(latestFirst, (write) => write);
  const deletionsOf = relations.reaching(writes.filter(hasDeleted), ({ path }) => path);

  /** The strings that only this write sent, which identify its data in a response. */
  const marksOf = (write: Exchange): string[] =>
    textsIn(write.input.body).filter((text) => text.length >= MARK_LENGTH_MIN && senders(text).length === 1);

  function existence(creation: Created): Expectation[] {
    const { id, path } = creation.created;
    if (leavesOf([creation.input, creation.body]).some(([name]) => EXPIRY.test(name))) return [];
    const others = [...lastWritesTo(creation), ...deletionsOf(creation)].filter(
      (write) => write !== creation,
    );
    // Whether a write may have removed the resource. An earlier deletion of a parent counts, as it may
    // cascade later.
    const mayRemove = (write: Exchange): boolean =>
      write.endMs >= creation.startMs || (hasDeleted(write) && write.path !== path);
    if (others.some(mayRemove) || unknown.some(mayRemove)) return [];
    const successors = creationsOf(path).filter(
      (each) => each !== creation && each.status === 201 && !sends(each, id),
    );
    const shows = (read: Exchange, write: Exchange): boolean =>
      marksOf(write).some((mark) => textsIn(read.body).includes(mark));
    // Whether the read shows a later resource with the same id, which happens if the id counter was lost with
    // the data.
    const isReplaced = (read: Exchange): boolean =>
      shows(creation, creation) &&
      !shows(read, creation) &&
      successors.some((each) => shows(read, each) && !relations.shareParent(each, creation));
    return [{ creation, isShownBy: (read) => !isReplaced(read) }];
  }

  function absence(creation: Created): Expectation[] {
    const { id, path } = creation.created;
    const deletion = writesAt(path).findLast((each) => hasDeleted(each) && each.startMs >= creation.endMs);
    if (deletion === undefined || deletion.endMs === Infinity) return [];
    const isLater = (each: Exchange): boolean =>
      each.route.method !== "DELETE" && each.endMs >= deletion.startMs && each !== creation;
    const recreations = sends(creation, id) ? senders(id).filter((write) => !isChange(write)) : [];
    if ([unknown, claimsOf(path), relations.naming(creation), recreations].some((each) => each.some(isLater)))
      return [];
    // The id may have been reused: SQLite gives a deleted row's id to the next row, and that creation's
    // response may have been lost.
    const isIdUnique =
      (id.length >= RANDOM_ID_LENGTH_MIN && /\d/.test(id)) ||
      posts.findLast((each) => isLater(each) && !(each.route === creation.route && isCreated(each))) ===
        undefined;
    const marks = new Set([creation, ...writesAt(path)].flatMap(marksOf));
    return [
      {
        creation,
        deletion,
        isShownBy: ({ body }) => isIdUnique || textsIn(body).some((value) => marks.has(value)),
      },
    ];
  }

  return creations.flatMap((creation) => [...existence(creation), ...absence(creation)]);
}
