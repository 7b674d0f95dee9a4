/**
 * Finds lost entries in a collection that has only `POST /notes` and `GET /notes`, by searching the list for
 * the posted strings.
 */
import { type LostEntry, MARK_LENGTH_MIN } from "../final-check.ts";
import { retried } from "../read-back.ts";
import { type Exchange, isSuccess } from "./exchange.ts";
import { indexBy } from "./index-by.ts";
import { textsIn } from "./json.ts";
import { type Reader, send } from "./resource-reads.ts";
import { mayWrite, type Route } from "./routes.ts";
import type { Session } from "./session.ts";
import { countEach } from "../../../engine/kernel/collections.ts";

interface Entry {
  readonly post: Exchange;
  readonly isIn: (list: Exchange) => boolean;
}

/**
 * Finds the GET route that lists what this route posts. Undefined if another write under the path could
 * change the list.
 */
function listOf(route: Route, { api: { routes } }: Session): Route | undefined {
  if (route.method !== "POST" || route.slots.length > 0 || route.creates?.read !== undefined)
    return undefined;
  if (routes.some((each) => each !== route && mayWrite(each) && each.path.startsWith(route.path)))
    return undefined;
  return routes.find(({ method, path }) => method === "GET" && path === route.path);
}

/**
 * Returns a lookup of each route's accepted POSTs that contain a unique string and that no other write can
 * have removed.
 */
function entriesIn({ exchanges }: Session, mayRemove: (route: Route) => boolean): (route: Route) => Entry[] {
  const writes = exchanges.filter(({ route }) => mayWrite(route));
  const counts = countEach(writes.flatMap(({ input }) => textsIn(input.body)));
  const writesOf = indexBy(writes, ({ route }) => [route]);
  const removedUntilMs = writes.reduce(
    (ms, each) => (mayRemove(each.route) ? Math.max(ms, each.endMs) : ms),
    -Infinity,
  );
  return (route) =>
    writesOf(route).flatMap((post) => {
      if (!isSuccess(post) || post.endMs === Infinity || post.startMs <= removedUntilMs) return [];
      const marks = textsIn(post.input.body).filter(
        (text) => text.length >= MARK_LENGTH_MIN && counts.get(text) === 1,
      );
      const isIn = ({ body }: Exchange): boolean => marks.some((mark) => JSON.stringify(body).includes(mark));
      return marks.length === 0 ? [] : [{ post, isIn }];
    });
}

/** Finds the POST routes whose list shows every posted entry after the fault-free run. */
export async function listedRoutes(reader: Reader): Promise<Set<Route>> {
  const listed = new Set<Route>();
  const entriesOf = entriesIn(reader.session, () => false);
  for (const route of reader.session.api.routes) {
    const list = listOf(route, reader.session);
    const entries = list === undefined ? [] : entriesOf(route);
    if (list === undefined || entries.length < 2) continue;
    const listing = await send(reader, list, {});
    if (entries.every(({ isIn }) => isIn(listing))) listed.add(route);
  }
  return listed;
}

export const hasLists = (session: Session): boolean =>
  session.api.routes.some((route) => listOf(route, session) !== undefined);

/** Yields at most one lost entry per route. */
export async function* lostEntries(
  reader: Reader,
  listed: ReadonlySet<Route>,
): AsyncGenerator<LostEntry<Exchange>> {
  const entriesOf = entriesIn(reader.session, (each) => !listed.has(each) && each.creates === undefined);
  for (const route of listed) {
    const lost = await lostEntry(reader, route, entriesOf(route));
    if (lost !== undefined) yield lost;
  }
}

/**
 * Lists may be paginated or filtered, so a missing entry is lost only if posting it again shows it and
 * lengthens the list.
 */
async function lostEntry(
  reader: Reader,
  route: Route,
  entries: readonly Entry[],
): Promise<LostEntry<Exchange> | undefined> {
  if (entries.length === 0) return undefined;
  const list = (): Promise<Exchange> => send(reader, listOf(route, reader.session) as Route, {});
  const listing = await retried(
    reader,
    list,
    (each) => entries.every(({ isIn }) => isIn(each)),
    () => false,
  );
  const missing = entries.find(({ isIn }) => !isIn(listing));
  if (missing === undefined || !isSuccess(listing)) return undefined;
  await send(reader, route, missing.post.input);
  const after = await list();
  return missing.isIn(after) && lengthOf(after.body) === lengthOf(listing.body) + 1
    ? { post: missing.post, listing }
    : undefined;
}

/** The length of the list in a response body, even inside an envelope such as `{ data: [] }`. */
function lengthOf(body: unknown): number {
  if (Array.isArray(body)) return body.length;
  return typeof body === "object" && body !== null ? Math.max(0, ...Object.values(body).map(lengthOf)) : 0;
}
