/**
 * Applies the options `bodies` and `ids`, which supply details that cannot be inferred from the API
 * description.
 */
import { didYouMean } from "../../../engine/text/suggest.ts";
import type { OpenapiSettings } from "../declarations.ts";
import { WorkloadError } from "../generated-workload.ts";
import { descriptionOf, type Shape } from "../route-table.ts";
import { fieldsOf, isObject } from "./json.ts";
import { fieldNames, inCallOrder, type Route, routesOf, SLOT } from "./routes.ts";

export type Overrides = Required<Pick<OpenapiSettings, "bodies" | "ids">>;

/** Normalizes `/notes/{id}` to `/notes/:id`, so that both spellings match. */
export const requestOf = (label: string): string => label.replaceAll(SLOT, ":$1");

const routeNamed = (routes: readonly Route[], label: string): Route | undefined =>
  routes.find((route) => requestOf(route.label) === requestOf(label));

export const overrideOf = <T>({ label }: Route, table: Readonly<Record<string, T>>): T | undefined =>
  table[label] ?? table[requestOf(label)];

export const routeWith = (shape: Shape, method = "POST"): Route =>
  routesOf(descriptionOf({ [`${method} /`]: shape }))[0] as Route;

/**
 * Returns the route with the body and query from `shape`. Its other parameters and its responses are
 * unchanged.
 */
export function withShape(route: Route, shape: Shape | undefined): Route {
  if (shape === undefined) return route;
  const { body, parameters } = routeWith(shape, isObject(fieldsOf(shape)["$query"]) ? route.method : "POST");
  const others = route.parameters.filter(
    ({ name, in: place }) => place !== "query" || !parameters.some((each) => each["name"] === name),
  );
  return { ...route, body, parameters: [...others, ...parameters] };
}

/** The names of the route's parameters and body fields that can take an id. */
export const inputNames = (route: Route): string[] => [
  ...route.parameters.flatMap((each) =>
    each["in"] === "path" || each["in"] === "query" ? String(each["name"]) : [],
  ),
  ...fieldNames(route),
];

export const canGiveIds = ({ method, slots }: Route): boolean =>
  method === "POST" || (method === "GET" && slots.length === 0);

/**
 * Throws a `WorkloadError` if the options refer to unknown operations or fields. `routes` must already have
 * `bodies` applied.
 */
export function checkOverrides(routes: readonly Route[], { bodies, ids }: Overrides): void {
  function find(option: string, label: string): Route {
    const route = routeNamed(routes, label);
    if (route !== undefined) return route;
    const known = routes.map((each) => requestOf(each.label));
    throw new WorkloadError(
      `${option}: there is no operation "${label}", so correct or remove it${didYouMean(requestOf(label), known)}`,
    );
  }
  for (const label of Object.keys(bodies)) find("bodies", label);
  for (const [label, sources] of Object.entries(ids)) {
    const names = inputNames(find("ids", label));
    for (const [name, source] of Object.entries(sources)) {
      if (!names.includes(name))
        throw new WorkloadError(
          `ids: ${label} has no parameter or field "${name}"${didYouMean(name, names)}`,
        );
      if (!canGiveIds(find("ids", source)))
        throw new WorkloadError(
          `ids: ${source} cannot give ids: name a POST that creates them, or a GET without path parameters that lists them`,
        );
    }
  }
}

/**
 * Assigns to each parameter in `ids` the resource kind that its source operation creates or lists. Unknown
 * sources are ignored.
 *
 * @param routes the result of `withCreations`
 */
export function withIdSources(routes: readonly Route[], ids: Overrides["ids"]): Route[] {
  const sourcesOf = (route: Route): (readonly [name: string, source: Route])[] =>
    Object.entries(overrideOf(route, ids) ?? {}).flatMap(([name, label]) => {
      const source = routeNamed(routes, label);
      return source === undefined ? [] : [[name, source] as const];
    });
  const kinds = new Map(routes.flatMap(sourcesOf).map(([, source]) => [source, kindOf(source, routes)]));

  function linked(route: Route): Route {
    const idKinds = new Map(sourcesOf(route).map(([name, source]) => [name, kinds.get(source) as string]));
    const own = kinds.get(route);
    if (idKinds.size === 0 && own === undefined) return route;
    const slots = route.slots.map(({ name, kind }) => ({ name, kind: idKinds.get(name) ?? kind }));
    const parentFields = new Set(
      sourcesOf(route).flatMap(([name, source]) => (name in (overrideOf(source, ids) ?? {}) ? name : [])),
    );
    const base = { ...route, idKinds, parentFields, slots };
    const target = route.isItem ? idKinds.get(slots.at(-1)?.name ?? "") : undefined;
    if (own === undefined)
      return { ...base, ...(target !== undefined && { kind: target, creates: undefined }) };
    const creates = route.method === "POST" ? { kind: own, read: undefined, links: {} } : undefined;
    // In `POST /comment/{postId}`, the last parameter identifies the parent, so the route does not address
    // one item.
    return { ...base, kind: own, isItem: false, creates: route.creates ?? creates };
  }
  return inCallOrder(routes.map(linked));
}

/**
 * The kind of resource whose ids `source` returns. Uses the label if paths such as `/notes/add` and
 * `/tags/add` end alike.
 */
function kindOf(source: Route, routes: readonly Route[]): string {
  const { creates, kind, label } = source;
  const isNamed = routes.some(
    (each) => each.method !== "POST" && each.slots.some((slot) => slot.kind === kind),
  );
  const isShared = routes.some((each) => each.kind === kind && each.path !== source.path);
  return creates?.kind ?? (isShared && !isNamed ? label : kind);
}
