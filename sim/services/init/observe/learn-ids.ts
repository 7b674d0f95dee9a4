/**
 * Finds which route supplies an id when the parameter's name does not say, as in `PUT /edit/:id`. It tries
 * ids from other responses, starting with the table that the service queried. A source is kept only if it
 * makes the request succeed.
 */
import { isSuccess } from "../../workloads/openapi/exchange.ts";
import { findId, itemsIn, REFERENCE } from "../../workloads/openapi/ids.ts";
import { type Id, leavesOf, plainName, stemOf, textsIn, wordsOf } from "../../workloads/openapi/json.ts";
import { canGiveIds, overrideOf, type Overrides, requestOf } from "../../workloads/openapi/overrides.ts";
import type { Route } from "../../workloads/openapi/routes.ts";
import { compareRanks, type Rank } from "../../workloads/ranking.ts";
import type { Shape } from "../../workloads/route-table.ts";
import { isOnSocket } from "../../workloads/sockets/methods.ts";
import { isAboutAccounts } from "./account-routes.ts";
import { mentions } from "./answer.ts";
import type { Caller, Explored } from "./caller.ts";
import type { OptionalField } from "./learn-body.ts";

type Sources = Overrides["ids"][string];

interface Source {
  readonly route: Route;
  readonly tables: readonly string[];
  /**
   * Whether the ids are numeric. Tables number their rows alike, so an id from the wrong table may be
   * accepted by accident.
   */
  readonly isNumeric: boolean;
  /** Whether the route lists the account that the clients sign in with, which they must not modify. */
  readonly hasOwnAccount: boolean;
}

export interface IdSearch {
  readonly caller: Pick<Caller, "exchanges" | "useIds">;
  /** The routes whose id parameters need a source. Each has already been called at least once. */
  readonly routes: readonly Route[];
  readonly given: Overrides["ids"];
  /** The strings in the clients' sign-in request, such as the email address. */
  readonly account: readonly string[];
  /** Sends one request to the route, by default with the best body found so far. */
  readonly send: (route: Route, shape?: Shape) => Promise<unknown>;
  readonly optionalFieldsOf: (route: Route) => readonly OptionalField[];
  /** Adds an optional field to the route's body, after a source for its ids has been found. */
  readonly keep: (route: Route, field: OptionalField) => void;
  /**
   * Learns the route's body again, since a handler may validate the body only after it has found the
   * resource.
   */
  readonly learnBody: (route: Route) => Promise<unknown>;
}

/** Several rounds are needed because a route may depend on an id from a route that comes later. */
const ROUNDS_MAX = 3;
const REQUESTS_MAX = 800;
/** For one id parameter, try the ids returned by at most this many routes. */
const SOURCES_MAX = 8;
/** HTTP error statuses that sending a different id would not change. */
const HOPELESS = new Set([401, 405, 429, 501]);

export async function learnIds(search: IdSearch): Promise<Overrides["ids"]> {
  const { caller, given, account } = search;
  const routes = search.routes.filter(({ method, procedure }) => !isOnSocket(method) && !procedure);
  const end = caller.exchanges.length + REQUESTS_MAX;
  const ids = { ...given };
  const sources = new Map<Route, Source | undefined>();
  const tried = new Set<string>();

  const callsOf = ({ label }: Route): Explored[] =>
    caller.exchanges.filter(({ route }) => route.label === label);
  async function bestOf(route: Route, send = search.send): Promise<Explored> {
    const count = callsOf(route).length;
    await send(route);
    const calls = callsOf(route);
    return calls.slice(count).findLast(isSuccess) ?? (calls.at(-1) as Explored);
  }
  const isOpen = (route: Route): boolean =>
    overrideOf(route, ids) === undefined &&
    !(route.slots.length === 0 && isAboutAccounts(route)) &&
    !callsOf(route).some((call) => isSuccess(call) && !hasMadeUpPath(call)) &&
    callsOf(route).some((call) => suspectsIn(call).length > 0);

  /**
   * Calls a route again to see whether it can supply ids. This also recreates resources that exploration has
   * deleted.
   */
  async function addSource(route: Route): Promise<void> {
    const earlier = callsOf(route).findLast(isSuccess);
    if (earlier === undefined || !canGiveIds(route) || sources.get(route) !== undefined) return;
    sources.set(route, sourceOf(route, earlier, await bestOf(route), account));
  }

  async function findSources(route: Route): Promise<void> {
    const use = (own: Sources): void =>
      caller.useIds(search.routes, { ...ids, [requestOf(route.label)]: own });
    const first = await bestOf(route, search.learnBody);
    let [best, found, silences] = [first, {} as Sources, 0];
    // Stop after two requests without a response, because each one costs a restart of the program.
    while (caller.exchanges.length < end && silences < 2) {
      const keyOf = (name: string, { route: { label } }: Source): string =>
        JSON.stringify([route.label, { ...found, [name]: "" }, name, label]);
      const known = [...sources.values()].flatMap((each) =>
        each?.route.label === route.label ? [] : (each ?? []),
      );
      const next = suspectsIn(best)
        .filter(
          ([name]) => !(isSuccess(best) && name in found && (best.hasWritten || route.method === "GET")),
        )
        .flatMap(([name, value]) => ranked(known, best, name, value).map((source) => ({ name, source })))
        .find(({ name, source }) => !tried.has(keyOf(name, source)));
      if (next === undefined) break;
      tried.add(keyOf(next.name, next.source));
      const own = { ...found, [next.name]: requestOf(next.source.route.label) };
      use(own);
      if (route.method === "DELETE") await search.send(next.source.route);
      const call = await bestOf(route);
      if (call.status === 0) silences++;
      if (!isFurther(call, best, next.name)) continue;
      const relearned = route.body === undefined ? call : await bestOf(route, search.learnBody);
      [best, found] = [isSuccess(call) && !isFurther(relearned, call, next.name) ? call : relearned, own];
    }
    // A 200 may mean that the handler found nothing, so also require a write, unless the program never writes
    // to any store.
    const isIdle =
      route.method !== "GET" && !best.hasWritten && caller.exchanges.some((each) => each.hasWritten);
    if (best !== first && isSuccess(best) && !isIdle) ids[requestOf(route.label)] = found;
    caller.useIds(search.routes, ids);
  }

  /**
   * Finds an id source for an optional field. The request works without it, but skips the code that links the
   * two resources.
   */
  async function findOptionalSource(route: Route, field: OptionalField): Promise<void> {
    const candidatesIn = (call: Explored) =>
      leavesOf([call.input.query, call.input.body]).filter(
        ([name, value]) =>
          field.names.includes(name) &&
          (field.isRejected || (!REFERENCE.test(name) && tablesWith(call, value).length > 0)),
      );
    const first = callsOf(route).findLast((call) => candidatesIn(call).length > 0);
    // Skip a field whose request crashed the program (status 0), since each further id that we tried would
    // cost a restart.
    if (first === undefined || first.status === 0) return;
    const send = (): Promise<Explored> => bestOf(route, () => search.send(route, field.required));
    const insertsOf = ({ queries }: Explored): number => queries.filter(({ isInsert }) => isInsert).length;
    const madeUp = await send();
    for (const each of routes) if (caller.exchanges.length < end) await addSource(each);
    const request = requestOf(route.label);
    const known = [...sources.values()].flatMap((each) => (each?.route === route ? [] : (each ?? [])));
    // If queries are visible, a value counts as an id only if some query looks it up.
    const lookedUp = candidatesIn(madeUp).filter(
      ([, value]) =>
        tablesWith(madeUp, value).length > 0 || (madeUp.status === 404 && madeUp.queries.length === 0),
    );
    const choices = [...new Map(lookedUp)].flatMap(([name, value]) =>
      ranked(known, madeUp, name, value).map((source) => ({ [name]: requestOf(source.route.label) })),
    );
    for (const choice of choices.slice(0, SOURCES_MAX)) {
      const own = { ...ids[request], ...choice };
      caller.useIds(search.routes, { ...ids, [request]: own });
      const call = await send();
      if (!isSuccess(call) || (!field.isRejected && insertsOf(call) <= insertsOf(madeUp))) continue;
      ids[request] = own;
      search.keep(route, field);
      break;
    }
    caller.useIds(search.routes, ids);
  }

  for (let round = 0, openCount = Infinity; round < ROUNDS_MAX; round++) {
    const open = routes.filter(isOpen);
    if (open.length === 0 || open.length === openCount) break;
    openCount = open.length;
    for (const route of routes) if (caller.exchanges.length < end) await addSource(route);
    // Handle POST routes first, because the other routes need the resources that they create.
    for (const route of open.toSorted((a, b) => Number(b.method === "POST") - Number(a.method === "POST"))) {
      if (caller.exchanges.length >= end) return ids;
      await findSources(route);
      await addSource(route);
    }
  }
  for (const route of routes.filter((each) => each.method !== "GET" && overrideOf(each, given) === undefined))
    for (const field of search.optionalFieldsOf(route))
      if (caller.exchanges.length < end) await findOptionalSource(route, field);
  return ids;
}

/**
 * Describes a route that can supply ids, if two calls show that it lists resources or creates a new one each
 * time.
 */
function sourceOf(
  route: Route,
  earlier: Explored,
  later: Explored,
  account: readonly string[],
): Source | undefined {
  const { body, queries } = isSuccess(later) ? later : earlier;
  const isList = route.method === "GET";
  const idIn = (value: unknown): Id | undefined => {
    const leaves = leavesOf(value).map(([name, each]) => [plainName(name) || "id", each] as const);
    return findId({ kind: route.kind, fields: new Map(leaves.toReversed()) }, "id");
  };
  const [item] = isList ? itemsIn(body).filter((each) => each !== body) : [body];
  const id = idIn(item);
  const own = queries.filter(({ isInsert }) => isList || isInsert);
  const isUpdate =
    !isList && ((isSuccess(later) && idIn(earlier.body) === id) || own.length < Math.min(1, queries.length));
  if (id === undefined || /\s/.test(String(id)) || isUpdate) return undefined;
  return {
    route,
    tables: own.flatMap(({ tables }) => tables),
    isNumeric: /^\d+$/.test(String(id)),
    hasOwnAccount: isList && textsIn(body).some((text) => account.includes(text)),
  };
}

const hasMadeUpPath = ({ drawn, input }: Explored): boolean =>
  leavesOf(input.path).some(([name, value]) => drawn.path?.[name] === value);

/** Returns the database tables in which the service looked up `value`. */
function tablesWith({ queries }: Explored, value: Id): string[] {
  const words = (text: string): string => ` ${text.replaceAll(/[^\w$]+/g, " ")} `;
  return queries.flatMap(({ text, tables, isInsert, missingIn }) =>
    words(text).includes(words(String(value))) ? (missingIn ?? (isInsert ? [] : tables)) : [],
  );
}

/** Returns the path parameters and fields of a request that may need a real id. */
function suspectsIn(call: Explored): (readonly [name: string, value: Id])[] {
  const { input, drawn, answer, route, hasWritten } = call;
  if (HOPELESS.has(call.status)) return [];
  if (isSuccess(call))
    return leavesOf(input.path).filter(
      ([name, value]) => drawn.path?.[name] === value || (!hasWritten && route.idKinds?.has(name) === true),
    );
  const fields = leavesOf([input.query, input.body]).filter(
    ([name, value]) =>
      name !== "" &&
      (REFERENCE.test(name) ||
        route.idKinds?.has(name) === true ||
        mentions(answer, name) ||
        tablesWith(call, value).length > 0),
  );
  return [...leavesOf(input.path), ...fields];
}

/** Returns the routes that may supply the id for a parameter, likeliest first. */
function ranked(sources: readonly Source[], call: Explored, name: string, value: Id): Source[] {
  const { method, path, slots } = call.route;
  const lookedIn = new Set(tablesWith(call, value).map(plainName));
  const noun = stemOf(REFERENCE.exec(name)?.[1] ?? name);
  const isNamed = ({ tables }: Source): boolean => tables.some((table) => stemOf(table) === noun);
  const isLookedIn = ({ tables }: Source): boolean => tables.some((table) => lookedIn.has(plainName(table)));
  const nearness = ({ route }: Source): number =>
    wordsOf(route.path).filter((word) => [noun, ...wordsOf(path).map(stemOf)].includes(stemOf(word))).length;
  const rank = (each: Source): Rank => [
    isNamed(each) || isLookedIn(each),
    each.route.method === "POST",
    isNamed(each),
    nearness(each),
  ];
  const isTarget = name in (call.input.path ?? {}) && method !== "GET" && method !== "POST";
  const kindByName = slots.find((slot) => slot.name === name)?.kind;
  return sources
    .filter(({ route: { creates } }) => creates === undefined || creates.kind !== kindByName)
    .filter((each) => !(each.isNumeric && lookedIn.size > 0) || isNamed(each) || isLookedIn(each))
    .filter((each) => !(isTarget && each.hasOwnAccount))
    .toSorted((a, b) => compareRanks(rank(b), rank(a)))
    .slice(0, SOURCES_MAX);
}

const lackOf = ({ queries }: Explored): string | undefined =>
  queries.find(({ missingIn }) => missingIn)?.missingIn;

/** Whether `call`, which used a different value for `name`, got further in the handler than `before` did. */
function isFurther(call: Explored, before: Explored, name: string): boolean {
  const progress = (each: Explored): number[] =>
    isSuccess(each)
      ? [
          2,
          Number(each.hasWritten),
          each.hasWritten ? 0 : new Set(leavesOf(each.body).map(([key]) => key)).size,
        ]
      : [
          Number(each.status !== 0),
          each.answer.reads.length + (each.answer.schemas?.length ?? 0),
          each.queries.length,
          // A database reports one violated foreign key at a time, so a different violation counts as
          // progress.
          Number(lackOf(each) !== undefined && lackOf(each) !== lackOf(before)),
          Number(each.status !== 404),
          Number(!mentions(each.answer, name)),
        ];
  return compareRanks(progress(call), progress(before)) > 0;
}
