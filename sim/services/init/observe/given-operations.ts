/** Matches the operations in the user's machine file with the routes that the program serves. */
import type { Overrides } from "../../workloads/openapi/overrides.ts";
import { fullPath, type Route, routesOf } from "../../workloads/openapi/routes.ts";
import { findDescription } from "../../workloads/openapi/served-description.ts";
import { isWriteKind } from "../../workloads/request-names.ts";
import { descriptionOf, type Shape } from "../../workloads/route-table.ts";
import type { Caller } from "./caller.ts";
import { patternOf, tryDescription } from "./descriptions.ts";
import type { Operations } from "./find-operations.ts";
import type { Registered } from "./registered.ts";

/** The settings that an existing machine file passes to `routes()`, `openapi()` or a similar function. */
export interface GivenOperations extends Partial<Overrides> {
  /** The route table of `routes()`, or the `routes` option that accompanies an API description. */
  readonly table: Readonly<Record<string, Shape>> | undefined;
  /** The first argument of `openapi()`. */
  readonly description: unknown;
  readonly basePath: string | undefined;
  readonly port: number | undefined;
  readonly exclude: readonly string[];
  readonly hasLogin: boolean;
  /** The endpoint path given to `graphql()` or `trpc()`. */
  readonly procedurePath: string | undefined;
}

/**
 * Adapts the discovered operations to the kind that the user's machine file already uses, such as `routes()`
 * or `openapi()`.
 */
export async function asGiven(
  caller: Caller,
  found: Operations,
  given: GivenOperations | undefined,
  { file, notes }: { readonly file: string; readonly notes: Set<string> },
): Promise<Operations> {
  if (given?.table === undefined) return found;
  const { description, basePath, procedurePath } = given;
  if (description === undefined)
    return { ...found, description, procedures: procedurePath === undefined ? undefined : found.procedures };
  const source = typeof description === "string" ? description : "the description";
  const served = source.startsWith("GET /")
    ? await findDescription((path) => caller.get(path), source.slice("GET ".length))
    : undefined;
  const [read = found.description] = tryDescription(
    source,
    served
      ? Buffer.from("description" in served ? served.description : served.text)
      : (description as string),
    file,
    notes,
  );
  const routes = read?.routes.map((route) => ({ ...route, basePath: basePath ?? route.basePath }));
  return { ...found, description: routes && { source, routes }, procedures: undefined };
}

/** Returns the prefix for the paths in the machine file's route table. */
export const tablePathOf = (given: GivenOperations | undefined): string =>
  given?.table === undefined || given.description !== undefined ? "" : (given.basePath ?? "");

export const routesOfTable = (table: Readonly<Record<string, Shape>>, basePath: string): Route[] =>
  routesOf(descriptionOf(table)).map((route) => ({ ...route, basePath }));

/** Compares two routes such as `GET /notes/:id`, ignoring the names of their parameters. */
export const isSameRoute = (one: string, other: string): boolean => patternOf(one) === patternOf(other);

/**
 * Returns the route that serves a request, such as `PUT /notes/:slug` for `PUT /notes/first`, or else the
 * request itself.
 */
export function routeFor(request: string, routes: readonly string[]): string {
  const parts = patternOf(request).split("/");
  const serves = (route: string): boolean => {
    const own = patternOf(route).split("/");
    return own.length === parts.length && own.every((part, at) => part === ":" || part === parts[at]);
  };
  return routes.find((route) => isSameRoute(route, request)) ?? routes.find(serves) ?? request;
}

/** Returns the project's own writing routes that the API description omits. */
export function undescribed(registered: readonly Registered[], described: readonly Route[]): Registered[] {
  const labelOf = ({ method, path }: Registered): string => `${method} ${path}`;
  const all = registered.map(labelOf);
  const served = new Set(
    described.map((route) => patternOf(routeFor(`${route.method} ${fullPath(route)}`, all))),
  );
  return registered.filter(
    (route) =>
      route.library === undefined && isWriteKind(labelOf(route)) && !served.has(patternOf(labelOf(route))),
  );
}

/** Returns the routes under `basePath`, with that prefix removed. */
export function below(basePath: string, routes: readonly Registered[]): Registered[] {
  const prefix = basePath.replace(/\/$/, "");
  return routes.flatMap((route) =>
    route.path.startsWith(`${prefix}/`) ? { ...route, path: route.path.slice(prefix.length) } : [],
  );
}
