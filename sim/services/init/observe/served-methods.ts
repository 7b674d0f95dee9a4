/** Finds the methods that a handler serves if it gets all of them, as an API route of Next.js does. */
import { type Route, SLOT } from "../../workloads/openapi/routes.ts";
import { type ObservedResponse, isAccepted } from "./answer.ts";
import type { Caller } from "./caller.ts";
import { below } from "./given-operations.ts";
import type { Registered } from "./registered.ts";

export interface Outcome {
  readonly status: number;
  readonly hasChanged: boolean;
}

/** Of WebDAV: every server parses it, and an API has no use for it. */
const CONTROL_METHOD = "PROPPATCH";
const NOT_ALLOWED = 405;

/** @param control how a method fares that the handler does not know */
export function isServed(method: string, own: Outcome, control: Outcome): boolean {
  if (own.status === NOT_ALLOWED) return false;
  // It writes whatever the method is, so one of them will do.
  if (control.hasChanged) return method === "POST";
  if (own.status !== control.status || own.hasChanged) return true;
  // What is refused alike, as without a login, has shown nothing: one read and one write stand for it.
  return method === "GET" || (method === "POST" && !isAccepted({ ...own, text: "", reads: [] }));
}

export function watchMethods(caller: Caller, registered: readonly Registered[], basePath: string) {
  const paths = new Set(
    below(basePath, registered).flatMap((each) => (each.takesAnyMethod ? each.path : [])),
  );
  const isOpen = ({ path }: Route): boolean => paths.has(path.replaceAll(SLOT, ":$1"));
  const verdicts = new Map<Route, boolean>();

  async function outcomeOf(send: () => Promise<ObservedResponse>): Promise<ObservedResponse & Outcome> {
    const changes = caller.client.watchChanges?.();
    return { ...(await send()), hasChanged: (changes?.().length ?? 0) > 0 };
  }

  async function visit(
    route: Route,
    send: (route: Route) => Promise<ObservedResponse>,
  ): Promise<ObservedResponse> {
    if (!isOpen(route)) return send(route);
    const control = await outcomeOf(() => caller.call({ ...route, method: CONTROL_METHOD, label: "" }));
    const own = await outcomeOf(() => send(route));
    verdicts.set(route, isServed(route.method.toUpperCase(), own, control));
    return own;
  }

  /** Call it last: it also tries the routes that were not visited, which may delete everything. */
  async function unserved(routes: readonly Route[]): Promise<Route[]> {
    for (const route of routes)
      if (isOpen(route) && !verdicts.has(route)) await visit(route, (each) => caller.call(each));
    return routes.filter((route) => verdicts.get(route) === false);
  }
  return { visit, unserved, serves: (route: Route): boolean => verdicts.get(route) !== false };
}
