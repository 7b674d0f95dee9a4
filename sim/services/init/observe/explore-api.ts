/** Finds out what clients can ask of a running program, and calls each route once, so that the program shows whom it calls. */
import { isUnavailable, waitUntil } from "../../workloads/listening.ts";
import { fieldsOf } from "../../workloads/openapi/json.ts";
import { type Route, routesOf, SLOT, withCreations } from "../../workloads/openapi/routes.ts";
import { descriptionOf, type Shape } from "../../workloads/route-table.ts";
import type { Caller } from "./caller.ts";
import { ABOUT_DOCS, chooseDescription, type Description, servedDescription } from "./descriptions.ts";
import { changesAccount, findLogin, type Login } from "./find-login.ts";
import type { Registered } from "./frameworks.ts";
import { type Answer, isAccepted, learnBody, shapeOf } from "./learn-body.ts";

export interface Api {
  readonly description: Description | undefined;
  /** For `routes()`, if there is no description. */
  readonly table: Readonly<Record<string, Shape>>;
  readonly login: Login | undefined;
  readonly exclude: readonly string[];
  readonly count: number;
  readonly refusals: readonly Answer[];
}

export interface Leads {
  /** The machine file. */
  readonly file: string;
  readonly descriptions: readonly Description[];
  /** Paths to try if no framework lists its routes. */
  readonly paths: readonly string[];
  readonly healthPath: string | undefined;
  readonly usesGraphql: boolean;
  readonly routes: () => Registered[];
  readonly notes: Set<string>;
}

export async function exploreApi(
  caller: Caller,
  { file, descriptions, paths, healthPath, notes, ...leads }: Leads,
): Promise<Api> {
  await waitUntil(caller.client, async () => !isUnavailable((await caller.get(healthPath ?? "/")).status));
  const all = leads.routes();
  const served = await servedDescription(caller, all, file, notes);
  // `/docs` may also be a collection.
  const registered = all.filter(
    ({ path }) =>
      !ABOUT_DOCS.test(path) ||
      all.some((each) => each.method !== "GET" && ABOUT_DOCS.test(each.path) && path.startsWith(each.path)),
  );
  const description = chooseDescription([...served, ...descriptions], registered, notes);
  const found =
    description === undefined && registered.length === 0 ? await tryPaths(caller, paths) : registered;
  const table = Object.fromEntries(
    found.map((route) => [
      requestOf(route),
      route.method.startsWith("P") ? shapeOf(route.schema?.body) : null,
    ]),
  );
  const routes = withCreations(description?.routes ?? routesOf(descriptionOf(table)));
  const login = await findLogin(caller, routes);
  const deletesAll = ({ method, path, isItem }: Route): boolean =>
    method === "DELETE" && !isItem && routes.some((each) => each.path === path && each.creates !== undefined);
  const excluded = routes.filter(
    (route) => deletesAll(route) || (login !== undefined && changesAccount(route)),
  );

  async function visit(route: Route): Promise<Answer> {
    const request =
      Object.keys(table).find((each) => each.split("?")[0] === route.label.replaceAll(SLOT, ":$1")) ?? "";
    const start = table[request] ?? null;
    if (description !== undefined || start === null) return caller.call(route);
    // An update that reads no field by name usually takes those of the creation.
    const created =
      route.isItem && Object.keys(start).length === 0
        ? table[request.replace(/^\w+ (.*)\/:\w+$/, "POST $1")]
        : undefined;
    const { shape, answer } = await learnBody(created ?? start, (body) => caller.call(route, body));
    table[request] = shape;
    return answer;
  }
  const called = routes.filter((route) => !excluded.includes(route));
  const again: Route[] = [];
  // A creation may need the id of a later one.
  for (const route of called)
    if (route.creates !== undefined && !isAccepted(await visit(route))) again.push(route);
  for (const route of called) if (route.creates === undefined || again.includes(route)) await visit(route);
  const endpoints = leads.usesGraphql ? await graphqlEndpoints(caller, paths) : [];
  const added = endpoints.filter((path) => description === undefined && !(`POST ${path}` in table));
  for (const path of endpoints) {
    table[`POST ${path}`] = { query: "mutation { TODO }" };
    notes.add(
      `POST ${path} is a GraphQL API, for which no operations are generated: write its queries and mutations`,
    );
  }
  return {
    description,
    table,
    login,
    exclude: excluded.map(({ label }) => label),
    count: called.length + added.length,
    refusals: caller.refusals,
  };
}

const GRAPHQL_PATHS = [
  "/graphql",
  "/api/graphql",
  "/v1/graphql",
  "/api",
  "/query",
  "/shop-api",
  "/admin-api",
];

/** Servers of GraphQL are mounted as middleware, so no framework knows them as routes. */
async function graphqlEndpoints(caller: Caller, paths: readonly string[]): Promise<string[]> {
  const named = paths.filter((path) => /graphql|gql/i.test(path));
  const found: string[] = [];
  for (const path of new Set([...named, ...GRAPHQL_PATHS])) {
    const [route] = routesOf(descriptionOf({ [`POST ${path}`]: null }));
    const { status, text } = await caller.call(route as Route, { query: "{ __typename }" });
    const isThere = status !== 0 && status !== 404 && status !== 405;
    const hasErrors = /^\{\s*"(?:errors|data)"/.test(text) && /graphql/.test(path);
    if (isThere && (named.includes(path) || hasErrors || /"__typename"\s*:/.test(text))) found.push(path);
  }
  return found;
}

function requestOf({ method, path, schema }: Registered): string {
  const isNeeded = Array.isArray(fieldsOf(schema?.querystring)["required"]);
  const query = Object.entries(fieldsOf(isNeeded && shapeOf(schema?.querystring))).map(
    ([name, shape]) =>
      `${name}=${typeof shape === "string" ? shape.replaceAll(/[\s&]/g, encodeURIComponent) : "string"}`,
  );
  return `${method} ${path}${query.length === 0 ? "" : `?${query.join("&")}`}`;
}

/** Keeps the requests that are answered otherwise than one for a made-up path. */
async function tryPaths(caller: Caller, paths: readonly string[]): Promise<Registered[]> {
  const found: Registered[] = [];
  const ask = (method: string, path: string): Promise<Answer> =>
    caller.call(
      routesOf(descriptionOf({ [`${method} ${path}`]: null }))[0] as Route,
      method === "GET" ? null : {},
    );
  for (const method of ["POST", "GET"]) {
    const unknown = await ask(method, "/no-such-path");
    for (const path of new Set([
      ...paths.flatMap((each) => (/.\/$/.test(each) ? [each.slice(0, -1), `${each}:id`] : each)),
      "/",
    ])) {
      const answer = await ask(method, path);
      const isOwn =
        answer.status !== unknown.status ||
        (isAccepted(answer) && (path !== "/" || !found.some((each) => each.method === method)));
      if (isOwn && answer.status !== 404 && answer.status !== 405) found.push({ method, path });
    }
  }
  return found;
}
