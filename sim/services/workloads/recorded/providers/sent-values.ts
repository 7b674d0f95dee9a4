/**
 * Flattens a call to a third-party API into a list of values, the same way for recorded and simulated calls.
 */
import type { HttpCall } from "../../../backends/http/http-settings.ts";
import { unescape } from "node:querystring";
import { type Fields, type Id, isObject, listOf, mapFields, parsedJson, textOf } from "../../openapi/json.ts";
import { graphqlOf, valuesByName } from "../http-request.ts";

/**
 * Values by field path, as in placeholders: `path.3`, `query.limit`, `sent.items.0.price`,
 * `header.x-request-id`, `made.id`.
 */
export type Values = ReadonlyMap<string, Id | boolean>;

export type RawCall = Pick<HttpCall<unknown>, "method" | "path" | "searchParams" | "headers" | "text">;

export interface SentCall {
  readonly method: string;
  readonly segments: readonly string[];
  /** The operation name of a GraphQL, JSON-RPC, SOAP or AWS call. */
  readonly operation: string | undefined;
  readonly isRead: boolean;
  readonly values: Values;
  /** A key that is the same for identical requests. */
  readonly identity: string;
}

/** Splits a path. A suffix such as `.json` or `:cancel` becomes its own segment, including the `.` or `:`. */
export const segmentsOf = (path: string): string[] =>
  path.split(/\/|(?=[.:][A-Za-z]+$)(?<!@[^/]*|%40[^/]*|\/)/);

export const pathOf = (segments: readonly string[]): string =>
  segments.join("/").replace(/\/(?=[.:][A-Za-z]+$)/, "");

/** Returns the last field name in a dotted path, skipping array indexes. */
export const nameAt = (place: string): string =>
  place.split(".").findLast((part) => !/^\d+$/.test(part)) ?? "";

/** Sanitizes a name for use in a dotted field path. */
export const partOf = (name: string): string => name.replaceAll(/[^\w$@:-]/g, "_");

export const isXml = (text: string): boolean => /^\s*<[?\w]/.test(text) && !/<!|<html/i.test(text);

/** Matches the content of a text-only XML element, or an attribute value. */
export const XML_VALUE =
  /(?<=<([\w:.-]+)(?:\s[^<>]*)?>)\s*[^<\s][^<]*(?=<\/)|(?<=\s([\w:.-]+)=")[^"<]+(?=")/g;

const IN_DOCUMENT = /(\w+)\s*:\s*(?:"((?:[^"\\]|\\.)*)"|(-?\d[\d.]*))/g;
const IN_MULTIPART = /; name="([^"]*)"\r\n(?:.+\r\n)*\r\n([^]*?)\r\n--/g;

function bodyOf({ text, headers }: RawCall): unknown {
  const type = headers["content-type"] ?? "";
  const json = parsedJson(text);
  if (json !== undefined || text === "") return json;
  if (type.includes("x-www-form-urlencoded")) return fieldsOfPairs(new URLSearchParams(text));
  if (type.startsWith("multipart/")) return fieldsIn(text, IN_MULTIPART, ([, name, value]) => [name, value]);
  return isXml(text)
    ? fieldsIn(text, XML_VALUE, ([value, tag, attribute]) => [tag ?? attribute, value])
    : { text };
}

const fieldsIn = (text: string, pattern: RegExp, pairOf: (found: string[]) => (string | undefined)[]) =>
  fieldsOfPairs([...text.matchAll(pattern)].map(pairOf) as [string, string][]);

/** Converts pairs to an object. A repeated name becomes an array. */
const fieldsOfPairs = (pairs: Iterable<[string, string]>): Fields =>
  mapFields(valuesByName(pairs), (all) => (listOf(all).length > 1 ? all : listOf(all)[0]));

export function sentCallOf(call: RawCall): SentCall {
  const { method, path, searchParams, headers, text } = call;
  const values = new Map<string, Id | boolean>();
  function add(place: string, data: unknown): void {
    if (typeof data !== "object") return void (data !== undefined && values.set(place, data as Id));
    // Split form keys such as `metadata[order]` into path parts.
    for (const [name, inner] of Object.entries(data ?? {}))
      add([place, ...(name.match(/[^[\].]+/g) ?? []).map(partOf)].join("."), inner);
  }
  const [segments, query, body] = [segmentsOf(path), fieldsOfPairs(searchParams), bodyOf(call)];
  const graphql = graphqlOf({ method, path, query, headers: {}, body });
  // A GraphQL document may have inline values instead of variables, so extract those as fields.
  function opened(data: unknown): unknown {
    if (graphql === undefined || !isObject(data)) return data;
    const pairOf = ([, name, string, number]: string[]) => [name, string ?? number];
    return { ...data, query: fieldsIn(textOf(data["query"]), IN_DOCUMENT, pairOf) };
  }
  add(
    "path",
    segments.map((segment) => unescape(segment)),
  );
  add("query", opened(query));
  add("sent", opened(body));
  add("header", headers);
  const beside = (sign: string, name: string) =>
    ["sent", "query"]
      .map((part) => values.has(`${part}.${sign}`) && values.get(`${part}.${name}`))
      .find(Boolean);
  const named =
    graphql?.name ||
    headers["x-amz-target"] ||
    headers["soapaction"] ||
    beside("jsonrpc", "method") ||
    beside("Version", "Action");
  return {
    method,
    segments,
    operation: /[\w.:-]+(?="?$)/.exec(textOf(named))?.[0],
    isRead: method === "GET" || method === "HEAD" || graphql?.isRead === true,
    values,
    identity: `${method} ${path}?${searchParams.toString()} ${text}`,
  };
}
