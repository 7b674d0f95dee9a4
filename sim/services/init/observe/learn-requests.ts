/** Calls each route repeatedly to find a body and ids that the service accepts. */
import { isSuccess } from "../../workloads/openapi/exchange.ts";
import { filterFields } from "../../workloads/openapi/json.ts";
import {
  inputNames,
  overrideOf,
  type Overrides,
  requestOf,
  withShape,
} from "../../workloads/openapi/overrides.ts";
import { JSON_TYPE, type Route } from "../../workloads/openapi/routes.ts";
import type { Shape } from "../../workloads/route-table.ts";
import { isOnSocket } from "../../workloads/sockets/methods.ts";
import { type ObservedResponse, isAccepted, mayBeInvalid } from "./answer.ts";
import type { Caller } from "./caller.ts";
import type { SocketExplorer } from "./explore-sockets.ts";
import type { GivenOperations } from "./given-operations.ts";
import { type Attempt, learnAgain, shapeOf } from "./learn-body.ts";
import { type IdSearch, learnIds } from "./learn-ids.ts";
import type { watchMethods } from "./served-methods.ts";

export interface RequestLeads extends Pick<IdSearch, "account"> {
  /** The route table. The learned bodies are written into it. */
  readonly table: Record<string, Shape>;
  /** The keys of `table` whose bodies the user supplied. */
  readonly written: ReadonlySet<string>;
  readonly given: Pick<GivenOperations, "table" | "bodies" | "ids"> | undefined;
  /** The bodies learned so far, kept from one boot to the next. */
  readonly learned: Map<string, Attempt>;
  readonly methods: ReturnType<typeof watchMethods>;
  readonly sockets: Pick<SocketExplorer, "visited">;
}

/**
 * Returns a route's key in the table, or undefined if the route comes from elsewhere, such as an OpenAPI
 * description.
 */
export const entryOf = ({ label }: Route, table: Readonly<Record<string, Shape>>): string | undefined =>
  Object.keys(table).find((each) => each.split("?")[0] === requestOf(label));

export async function learnRequests(
  caller: Caller,
  routes: readonly Route[],
  { table, written, given, learned, account, methods, sockets }: RequestLeads,
): Promise<Overrides> {
  const { table: own = {}, bodies: ownBodies = {}, ids: ownIds = {} } = given ?? {};
  const bodies = { ...ownBodies };
  const shapeFor = (route: Route): Shape | undefined =>
    overrideOf(route, bodies) ?? table[entryOf(route, table) ?? ""];

  async function learn(route: Route, start: Shape): Promise<Attempt> {
    const attempt = await learnAgain(learned.get(route.label), start, (body) => caller.call(route, body));
    learned.set(route.label, attempt);
    return attempt;
  }

  /**
   * Calls a route from the API description. If the program's validator rejects the described body, the
   * validator's schema wins.
   */
  async function learnDescribed(route: Route): Promise<ObservedResponse> {
    const { body, label, procedure } = route;
    const first = await caller.call(route);
    if (isAccepted(first)) delete bodies[requestOf(label)];
    if (!mayBeInvalid(first) || procedure !== undefined || body === undefined || !JSON_TYPE.test(body.type))
      return first;
    const { shape, answer } = await learn(route, shapeOf(body.media["schema"]));
    bodies[requestOf(label)] = shape;
    return answer;
  }

  async function learnBody(route: Route): Promise<ObservedResponse> {
    const fixed = overrideOf(route, ownBodies);
    if (fixed !== undefined || isOnSocket(route.method)) return caller.call(route, fixed);
    const request = entryOf(route, table);
    if (request === undefined) return learnDescribed(route);
    const start = table[request] ?? null;
    const isWritten = written.has(request);
    const asWritten = isWritten ? await caller.call(route, start) : undefined;
    if (asWritten !== undefined && isAccepted(asWritten)) return asWritten;
    // An update route with no known fields usually takes the same body as the POST route that creates the
    // resource.
    const created =
      route.isItem && start !== null && Object.keys(start).length === 0
        ? table[request.replace(/^\w+ (.*)\/:\w+$/, "POST $1")]
        : undefined;
    const { shape, answer } = await learn(route, created ?? start);
    if (!(isWritten || request in own) || isAccepted(answer)) table[request] = shape;
    return answer;
  }

  async function visit(route: Route): Promise<ObservedResponse> {
    const answer = await methods.visit(route, learnBody);
    sockets.visited(route, table[entryOf(route, table) ?? ""], answer);
    return answer;
  }

  caller.useIds(routes, ownIds);
  const again: Route[] = [];
  // A route that creates a resource may need an id from a later route, so retry those that fail.
  for (const route of routes)
    if (route.creates !== undefined && !isAccepted(await visit(route))) again.push(route);
  for (const route of routes) if (route.creates === undefined || again.includes(route)) await visit(route);

  const send = (route: Route, shape = shapeFor(route)): Promise<ObservedResponse> =>
    caller.call(route, shape);
  const ids = {
    ...(await learnIds({
      caller,
      routes: routes.filter(methods.serves),
      given: ownIds,
      account,
      send,
      learnBody,
      optionalFieldsOf: (route) =>
        shapeFor(route) === undefined ? [] : (learned.get(route.label)?.optional ?? []),
      keep(route, field) {
        const [request, shape] = [entryOf(route, table), field.addTo(shapeFor(route) ?? {})];
        if (request === undefined) bodies[requestOf(route.label)] = shape;
        else table[request] = shape;
      },
    })),
  };
  const accepted = new Set(caller.exchanges.filter(isSuccess).map(({ route }) => route.label));
  for (const route of routes) {
    const request = requestOf(route.label);
    if (!accepted.has(route.label) && !(request in ownBodies)) delete bodies[request];
    if (!(request in ids) || request in ownIds) continue;
    // Drop the id sources of fields that have since been removed from the body.
    const names = inputNames(withShape(route, shapeFor(route)));
    ids[request] = filterFields(ids[request] ?? {}, (_, name) => names.includes(name));
  }
  return { bodies, ids };
}
