/** Relates the operations of the user's machine file to what a program serves. */
import { findDescription } from "../../workloads/openapi/served-description.ts";
import type { GivenOperations } from "../existing/read-existing.ts";
import type { Caller } from "./caller.ts";
import { tryDescription } from "./descriptions.ts";
import type { Operations } from "./find-operations.ts";
import type { Registered } from "./frameworks.ts";

/** The kind of operations that the user has chosen stays. */
export async function asGiven(
  caller: Caller,
  found: Operations,
  given: GivenOperations | undefined,
  { file, notes }: { readonly file: string; readonly notes: Set<string> },
): Promise<Operations> {
  if (given === undefined || (given.table ?? given.description) === undefined) return found;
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

const patternOf = (request: string): string => request.replace(/\/?(?:\?.*)?$/, "").replaceAll(/:\w+/g, ":");

/** Whatever their parameters are called. @param one such as `GET /notes/:id` */
export const isSameRoute = (one: string, other: string): boolean => patternOf(one) === patternOf(other);

/** The route that serves a request, such as `PUT /notes/:slug` for `PUT /notes/first`, or else the request itself. */
export function routeFor(request: string, routes: readonly string[]): string {
  const parts = patternOf(request).split("/");
  const serves = (route: string): boolean => {
    const own = patternOf(route).split("/");
    return own.length === parts.length && own.every((part, at) => part === ":" || part === parts[at]);
  };
  return routes.find((route) => isSameRoute(route, request)) ?? routes.find(serves) ?? request;
}

/** The routes under a path, without it. */
export function below(basePath: string, routes: readonly Registered[]): Registered[] {
  const prefix = basePath.replace(/\/$/, "");
  return routes.flatMap((route) =>
    route.path.startsWith(`${prefix}/`) ? { ...route, path: route.path.slice(prefix.length) } : [],
  );
}
