/** A request as data, with its query and body decoded, so that each of its values can be replaced. */
import { pushTo } from "../../../engine/kernel/collections.ts";
import { graphqlAccess, isPostedRead, WRITING_GET } from "../../calls/procedure-calls.ts";
import { type Fields, fieldsOf, type Id, isObject, parsedJson, textOf } from "../openapi/json.ts";
import { isListener } from "../sockets/methods.ts";

export const ENCODINGS = ["json", "form", "multipart", "text"] as const;

export interface HttpRequest {
  readonly method: string;
  /** The percent-encoded path, without the query string. */
  readonly path: string;
  /** An array is sent as a repeated parameter, and an object as JSON. Form bodies work the same way. */
  readonly query: Fields;
  readonly headers: Fields;
  readonly encoding?: (typeof ENCODINGS)[number] | undefined;
  /** In a `multipart` body, a file is written as `{ $file: "file.png" }`. */
  readonly body?: unknown;
}

/** Groups form or query values by name. Values that are JSON objects or arrays are parsed. */
export function valuesByName(pairs: Iterable<readonly [string, unknown]>): Record<string, unknown[]> {
  const lists = new Map<string, unknown[]>();
  for (const [name, value] of pairs)
    pushTo(
      lists,
      name,
      typeof value === "string" && /^[[{]/.test(value) ? (parsedJson(value) ?? value) : value,
    );
  return Object.fromEntries(lists);
}

export interface Place {
  readonly part: "path" | "query" | "headers" | "body";
  /** The field names and array indexes that lead to the value. */
  readonly path: readonly string[];
  /** The field name, or for a path segment, the last fixed word before it. */
  readonly name: string;
  /** True if this refers to a field's name rather than its value. */
  readonly isKey?: boolean;
}

/**
 * Matches a path segment. `#` is also a separator, because socket paths have a namespace or event after it.
 */
const SEGMENT = /(?:\{\{[^{}/]*\}\}|[^/#])+/g;

export type Change = (value: Id, place: Place) => unknown;

/** Calls `change` for each string, number and field name, always in the same order. */
export function mapValues(request: HttpRequest, change: Change): HttpRequest {
  let word = "";
  const path = request.path.replaceAll(SEGMENT, (segment) => {
    const changed = String(change(segment, { part: "path", path: [], name: word }));
    if (changed === segment && !isGenerated(segment)) word = segment;
    return changed;
  });
  const [query, headers, body] = (["query", "headers", "body"] as const).map((part) =>
    mapData(request[part], { part, path: [], name: "" }, change),
  );
  return { ...request, path, query: fieldsOf(query), headers: fieldsOf(headers), body };
}

export function mapData(data: unknown, place: Place, change: Change): unknown {
  if (typeof data === "string" || typeof data === "number") return change(data, place);
  if (Array.isArray(data))
    return data.map((item, at) => mapData(item, { ...place, path: [...place.path, String(at)] }, change));
  if (!isObject(data)) return data;
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => {
      // Form keys look like `note[title]` or `tags[]`, so use the last name in the key.
      const name = /([^[\]]+)(?:\]?\[\d*\]|\])*$/.exec(key)?.[1] ?? key;
      return [
        String(change(key, { ...place, isKey: true })),
        mapData(value, { part: place.part, path: [...place.path, key], name }, change),
      ];
    }),
  );
}

/** Whether the text looks machine-generated, such as a number, a UUID or a random token. */
export const isGenerated = (text: string): boolean =>
  /^\d+$|\d{4}|^[\da-f]{8}-[\da-f]{4}-|(?:\d[A-Za-z]+){2}\d|(?:[a-z]{1,2}[A-Z]{1,3}){4}/.test(text) ||
  /(?=[a-z]*\d[a-z\d]*[a-z])[a-z\d]{12}/i.test(text);

/**
 * Describes a GraphQL request, or returns undefined for other requests. For a persisted query, only the name
 * is known.
 */
export function graphqlOf({ query, body }: HttpRequest): { name: string; isRead: boolean } | undefined {
  const { query: document, operationName, extensions } = isObject(body) ? body : query;
  const access = graphqlAccess(JSON.stringify({ query: document, operationName }));
  if (access === undefined && !("persistedQuery" in fieldsOf(extensions))) return undefined;
  const text = textOf(document).replaceAll(/#.*/g, "");
  const name =
    textOf(operationName) ||
    (/(?:^|\})\s*(?:query|mutation)\s+(\w+)/.exec(text) ?? /\{\s*(?:\w+\s*:\s*)?(\w+)/.exec(text))?.[1];
  return { name: name ?? "", isRead: access === "read" };
}

export const isRead = (request: HttpRequest): boolean =>
  (request.method === "GET" && !WRITING_GET.test(`GET ${request.path}`)) ||
  request.method === "HEAD" ||
  isListener(request.method) ||
  graphqlOf(request)?.isRead === true;

/** Whether the request is a `POST` that stores nothing, such as `/teams/check-slug`. */
export const isReadOnlyPost = ({ method, path, body }: HttpRequest): boolean =>
  isPostedRead(`${method} ${path}`, body === undefined ? "" : JSON.stringify(body));

/** Returns the name of a SvelteKit or Next.js server action, which distinguishes the actions of one page. */
function actionOf({ query, headers }: HttpRequest): string | undefined {
  const named = Object.keys(query).find((key) => /^\/\w+$/.test(key));
  return named?.slice(1) ?? /^[\da-f]{8}/.exec(textOf(headers["next-action"]))?.[0].replace(/^/, "action-");
}

/** Returns a label such as `PUT /notes/{id}` or `POST /graphql createNote`. */
export function labelOf(request: HttpRequest): string {
  const path = request.path.replaceAll(SEGMENT, (segment) =>
    segment.includes("{{") || isGenerated(segment) ? "{id}" : segment,
  );
  const name = graphqlOf(request)?.name ?? actionOf(request);
  return `${request.method} ${path}${name === undefined ? "" : ` ${name}`}`;
}

export const labelsOf = (requests: readonly HttpRequest[]): string[] => [...new Set(requests.map(labelOf))];
