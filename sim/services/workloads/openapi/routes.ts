/**
 * Extracts the routes from an OpenAPI description, and infers which routes create and read the same kind of
 * resource.
 */
import type { FailedField } from "../../calls/procedure-calls.ts";
import { FINAL_CHECK } from "../generated-workload.ts";
import { isWriteKind, numbered } from "../request-names.ts";
import { type Fields, fieldsOf, isObject, listOf, stemOf, textOf } from "./json.ts";
import { partsOf } from "./schema-keywords.ts";
import { isListener, SOCKET_METHODS } from "../sockets/methods.ts";

export interface Route {
  /** The operation name that plans use for this route. */
  readonly name: string;
  readonly operationId: string;
  /** The method and path, such as `GET /notes/{id}`. */
  readonly label: string;
  readonly method: string;
  readonly path: string;
  readonly basePath: string;
  /** The path parameters, each with the kind of resource that it identifies. */
  readonly slots: readonly { readonly name: string; readonly kind: string }[];
  /** The kind of resource that the route handles: the stem of the last word in its path. */
  readonly kind: string;
  /** Whether the path ends with a parameter that identifies one resource. */
  readonly isItem: boolean;
  readonly parameters: readonly Fields[];
  readonly body: { readonly type: string; readonly media: Fields } | undefined;
  readonly responses: Fields;
  readonly creates?: Creation | undefined;
  /** The resource kind that each parameter or field refers to, as configured in the `ids` option. */
  readonly idKinds?: ReadonlyMap<string, string>;
  /**
   * Fields such as `parentId` that refer to a resource with the same field. They take that resource's `id`.
   */
  readonly parentFields?: ReadonlySet<string>;
  /**
   * Set for a GraphQL field or a tRPC procedure, whose `method` and `path` are synthetic. See
   * `procedures.ts`.
   */
  readonly procedure?: ProcedureCall;
}

/** The arguments of one request. Its generated ids are replaced with real ones whenever the run knows any. */
export interface Input {
  readonly body?: unknown;
  readonly path?: Fields;
  readonly query?: Fields;
  readonly header?: Fields;
  readonly cookie?: Fields;
  /**
   * The random seed that generated the other fields. It also decides which of the run's real ids are used.
   */
  readonly seed?: number;
}

export interface ProcedureCall {
  /** Converts an `Input` to the argument that the service's procedure receives. */
  inputOf(input: Input): unknown;
  /** Builds the HTTP request. If it has a body, it is sent as a JSON POST. */
  encode(input: unknown): { readonly target: string; readonly body?: object };
  /**
   * Extracts the result or the errors from a response, with the status that a REST API would have returned.
   */
  decode(
    status: number,
    body: unknown,
  ): { readonly status: number; readonly body: unknown; readonly failedFields?: readonly FailedField[] };
}

export interface Creation {
  readonly kind: string;
  readonly read: Route | undefined;
  /**
   * The OpenAPI `links` expressions that locate each parameter's value in the response, such as
   * `$response.body#/code`.
   */
  readonly links: Fields;
}

export const JSON_TYPE = /^[^;]*[/+]json\b|^\*\/\*/i;
export const SLOT = /\{([^{}]+)\}/g;

const METHODS = [
  "post",
  "get",
  "put",
  "patch",
  "delete",
  ...SOCKET_METHODS.map((each) => each.toLowerCase()),
];
const BODY_TYPES = [JSON_TYPE, /urlencoded/, /^multipart\/(?:form-data|\*)/, /./];

/** @param names the route names already in use. The new routes' names are added to it */
export function routesOf(document: Fields, names = new Set([FINAL_CHECK])): Route[] {
  return Object.entries(fieldsOf(document["paths"])).flatMap(([path, value]) => {
    const item = fieldsOf(value);
    return METHODS.filter((method) => path.startsWith("/") && method in item).map((method): Route => {
      const operation = fieldsOf(item[method]);
      const operationId = textOf(operation["operationId"]);
      const slots = [...path.matchAll(SLOT)].map(({ 1: name = "", index }) => ({
        name,
        kind: kindOf(path.slice(0, index)),
      }));
      const parameters = [
        ...slots.map(({ name }) => ({ name, in: "path" })),
        ...listOf(item["parameters"]),
        ...listOf(operation["parameters"]),
      ].map(fieldsOf);
      const content = fieldsOf(fieldsOf(operation["requestBody"])["content"]);
      const [type] = BODY_TYPES.flatMap((wanted) => Object.keys(content).filter((each) => wanted.test(each)));
      return {
        name: uniqueName(/^[a-z]/i.test(operationId) ? operationId : `${method} ${path}`, names),
        operationId,
        label: `${method.toUpperCase()} ${path}`,
        method: method.toUpperCase(),
        path,
        basePath: basePathOf(operation["servers"] ?? item["servers"] ?? document["servers"]),
        slots,
        kind: kindOf(path),
        isItem: /\}\/?$/.test(path),
        parameters: [
          ...new Map(
            parameters.map((each) => [`${textOf(each["in"])} ${textOf(each["name"])}`, each]),
          ).values(),
        ],
        body: type === undefined || method === "get" ? undefined : { type, media: fieldsOf(content[type]) },
        responses: fieldsOf(operation["responses"]),
      };
    });
  });
}

/** Returns which field of the resource configured in the `ids` option supplies the request field `name`. */
export const nameInSource = ({ parentFields }: Route, name: string): string =>
  parentFields?.has(name) ? "id" : name;

export const fullPath = ({ basePath, path }: Route): string => basePath.replace(/\/$/, "") + path;

/** Whether the method allows a write: it is neither GET nor one that only listens on a socket. */
export const mayWrite = ({ method }: Route): boolean => method !== "GET" && !isListener(method);

/** Whether the route looks like a write, judging by its method and name. Signing in does not count. */
export const isMeantToWrite = ({ procedure, method, path, label }: Route): boolean =>
  procedure === undefined ? isWriteKind(label) : method !== "GET" && !/^\/(?:login|register)$/.test(path);

export const uniqueName = (text: string, taken: Set<string>): string =>
  numbered(text.replaceAll(/\W+/g, "-").slice(0, 58).replace(/-$/, ""), taken);

const kindOf = (path: string): string =>
  stemOf(path.split("/").findLast((part) => part !== "" && !part.includes("{")) ?? "");

/** The path of the first server URL. The host is dropped, because requests go to the simulated service. */
function basePathOf(servers: unknown): string {
  const { url, variables } = fieldsOf(listOf(servers)[0]);
  return textOf(url)
    .replaceAll(SLOT, (_, name: string) => String(fieldsOf(fieldsOf(variables)[name])["default"]))
    .replace(/^[^/]*\/\/[^/]*|^[^/]*[.:][^/]*/, "")
    .replace(/^\/*/, "/");
}

/** Sets `creates` on the routes that create resources, and sorts all routes with `inCallOrder`. */
export function withCreations(given: readonly Route[]): Route[] {
  // In `POST /classes/{name}`, the parameter identifies a collection and not an item if
  // `/classes/{name}/{id}` also exists.
  const shapes = new Set(given.filter(({ method }) => method === "GET").map(shapeOf));
  const collections = new Set(
    given.filter((each) => each.method === "POST" && shapes.has(`${shapeOf(each)}/{}`)).map(shapeOf),
  );
  const routes = given.map((route) => ({
    ...route,
    isItem: route.isItem && !(/^(?:GET|POST)$/.test(route.method) && collections.has(shapeOf(route))),
    body: asJsonPatch(route, given) ?? route.body,
  }));
  const items = routes.filter(({ isItem }) => isItem);
  return inCallOrder(routes.map((route) => ({ ...route, creates: creationOf(route, routes, items) })));
}

/** Sorts routes so that each can succeed: parents are created first, and deleted last. */
export function inCallOrder(routes: readonly Route[]): Route[] {
  function rank({ creates, method, slots }: Route): number {
    if (method === "DELETE") return 1000 - slots.length;
    if (creates) return slots.length;
    return (method === "GET" ? 100 : 200) + slots.length;
  }
  return routes.toSorted((a, b) => rank(a) - rank(b));
}

/** The names of all fields in the request body's schema, at any depth. */
export function fieldNames({ body }: Route): string[] {
  const schemas = new Set([fieldsOf(body?.media["schema"])]);
  for (const { properties, items, allOf, anyOf, oneOf } of schemas)
    for (const inner of [
      ...Object.values(fieldsOf(properties)),
      items,
      ...[allOf, anyOf, oneOf].flatMap(listOf),
    ])
      if (isObject(inner)) schemas.add(inner);
  return [...schemas].flatMap(({ properties }) => Object.keys(fieldsOf(properties)));
}

const shapeOf = ({ path }: Route): string => path.replaceAll(SLOT, "{}").replace(/\/$/, "");

const propertiesOf = (schema: unknown): Fields =>
  Object.assign({}, ...partsOf(schema).map(({ properties }) => properties)) as Fields;

/**
 * Narrows a JSON Patch schema, which allows any path, to replacing one of the fields in the resource's PUT or
 * POST body.
 */
function asJsonPatch(route: Route, routes: readonly Route[]): Route["body"] {
  const { body, method } = route;
  if (body === undefined || method !== "PATCH") return undefined;
  const items = partsOf(body.media["schema"]).map((part) => fieldsOf(part["items"]));
  const step = propertiesOf({
    allOf: items.map((each) => listOf(each["anyOf"] ?? each["oneOf"])[0] ?? each),
  });
  if (!("op" in step && "path" in step) && !body.type.includes("json-patch")) return undefined;
  const whole =
    routes.find((each) => each.method === "PUT" && shapeOf(each) === shapeOf(route)) ??
    routes.find((each) => each.method === "POST" && `${shapeOf(each)}/{}` === shapeOf(route));
  const steps = Object.entries(propertiesOf(whole?.body?.media["schema"]))
    .filter(
      ([name, schema]) =>
        !/^(?:name|key|slug|type)$|(?:^|_)id$|Id$/.test(name) &&
        partsOf(schema).some(({ type }) => /^(?:string|boolean|integer|number)\b/.test(String(type))),
    )
    .map(([name, value]) => ({
      type: "object",
      properties: { op: { const: "replace" }, path: { const: `/${name}` }, value },
      required: ["op", "path", "value"],
    }));
  const schema = { type: "array", prefixItems: [{ oneOf: steps }] };
  return steps.length === 0 ? undefined : { type: body.type, media: { schema } };
}

function creationOf(route: Route, routes: readonly Route[], items: readonly Route[]): Creation | undefined {
  const { kind, method, isItem, slots, responses } = route;
  if (method !== (isItem ? "PUT" : "POST")) return undefined;
  const reads = items.filter((each) => each.kind === kind && each.method === "GET");
  if (isItem) {
    const isUpdate = routes.some((each) => each.kind === kind && each.method === "POST" && !each.isItem);
    const read = reads.find((each) => shapeOf(each) === shapeOf(route));
    return isUpdate || read === undefined ? undefined : { kind, read, links: {} };
  }
  const own =
    reads.find((each) => shapeOf(each) === `${shapeOf(route)}/{}`) ??
    reads.find((each) => each.slots.length === 1);
  const links = Object.values(fieldsOf(fieldsOf(responses["201"] ?? responses["200"])["links"])).map(
    fieldsOf,
  );
  for (const { operationId, parameters } of links) {
    const read = items.find((each) => each.method === "GET" && each.operationId === operationId);
    if (read !== undefined && read === (own ?? read) && slots.every((slot) => slot.kind !== read.kind))
      return { kind: read.kind, read, links: fieldsOf(parameters) };
  }
  const isNamed = routes.some((each) => each.slots.some((slot) => slot.kind === kind));
  return isNamed ? { kind, read: own, links: {} } : undefined;
}
