/**
 * Finds which HTTP methods a handler really supports when it receives all of them, as a Next.js API route
 * does.
 */
import { type Route, SLOT } from "../../workloads/openapi/routes.ts";
import { type ObservedResponse, isAccepted } from "./answer.ts";
import type { Caller } from "./caller.ts";
import { below } from "./given-operations.ts";
import type { Registered } from "./registered.ts";

export interface Outcome {
  readonly status: number;
  readonly hasChanged: boolean;
}

/** A WebDAV method that serves as a baseline: every server parses it, but no API implements it. */
const CONTROL_METHOD = "PROPPATCH";
const NOT_ALLOWED = 405;

/**
 * Whether the handler supports `method`, judged by comparing its outcome with that of a method that no API
 * implements (`control`).
 */
export function isServed(method: string, own: Outcome, control: Outcome): boolean {
  if (own.status === NOT_ALLOWED) return false;
  // If even the made-up method changed data, the handler ignores the method, so testing POST alone is enough.
  if (control.hasChanged) return method === "POST";
  if (own.status !== control.status || own.hasChanged) return true;
  // The method behaved like the made-up one. Keep GET anyway, and keep a rejected POST, which may just need a
  // login.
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

  /**
   * Returns the routes whose method is unsupported. Call this last: it also tries unvisited routes, which may
   * delete all data.
   */
  async function unserved(routes: readonly Route[]): Promise<Route[]> {
    for (const route of routes)
      if (isOpen(route) && !verdicts.has(route)) await visit(route, (each) => caller.call(each));
    return routes.filter((route) => verdicts.get(route) === false);
  }
  return { visit, unserved, serves: (route: Route): boolean => verdicts.get(route) !== false };
}
