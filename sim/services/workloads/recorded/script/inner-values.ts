/**
 * Visits values nested inside strings: in GraphQL documents, in JSON strings, and next to fixed prefixes or
 * suffixes.
 */
import { unescape } from "node:querystring";
import { parsedJson } from "../../openapi/json.ts";
import { type Change, graphqlOf, type HttpRequest, mapData, mapValues, type Place } from "../http-request.ts";
import { isOnSocket } from "../../sockets/methods.ts";

/** Matches a comment, a string, a number, an argument name, or whitespace. */
const GRAPHQL_TOKEN = /#.*|"""[^]*?"""|"(?:[^"\\]|\\.)*"|(?<![\w$])-?\d+(?:\.\d+)?|(\w+)\s*:|\s+/g;

/**
 * Like `mapValues`, but also visits nested values. A replacement for a number inside a string is written
 * without quotes.
 */
export function mapInnerValues(request: HttpRequest, change: Change): HttpRequest {
  const isGraphql = graphqlOf(request) !== undefined;

  function inDocument(document: string, outer: Place): string {
    let name = "";
    return document
      .replaceAll(GRAPHQL_TOKEN, (token: string, argument: string | undefined) => {
        name = argument ?? name;
        if (argument !== undefined) return token;
        if (/^[#\s]/.test(token)) return " ";
        const place = { ...outer, path: ["query", name], name };
        if (!token.startsWith('"')) return String(change(Number(token), place));
        const text = parsedJson(token);
        return JSON.stringify(change(typeof text === "string" ? text : token.slice(3, -3), place));
      })
      .trim();
  }

  function inJson(json: unknown, outer: Place): string {
    const bare = new Set<string>();
    const changed = mapData(json, outer, (value, place) => {
      const result = inner(value, place);
      if (typeof value === "number" && typeof result === "string") bare.add(result);
      return result;
    });
    return [...bare].reduce(
      (text, each) => text.replaceAll(JSON.stringify(each), () => each),
      JSON.stringify(changed),
    );
  }

  const inner: Change = (value, place) => {
    if (typeof value === "number" || place.isKey === true) return change(value, place);
    if (place.part === "path") {
      const [, before, middle = "", after] =
        /^(@?)(.+?)(\.(?:json|xml|html|csv|pdf|data)|:[A-Za-z]+)?$/s.exec(value) ?? [];
      const changed = String(change(unescape(middle), place));
      return changed === unescape(middle) ? value : `${before}${changed}${after ?? ""}`;
    }
    if (isGraphql && place.path.join() === "query") return inDocument(value, place);
    const [, scheme, token = ""] =
      ((place.part === "headers" || isOnSocket(request.method)) &&
        /^(Bearer|Basic|Token|JWT|ApiKey|Api-Key) +(.+)$/i.exec(value)) ||
      [];
    if (scheme !== undefined) return `${scheme} ${String(change(token, place))}`;
    const json = place.part !== "headers" && /^(?:[[{]|".*"$)/.test(value) ? parsedJson(value) : undefined;
    return json === undefined ? change(value, place) : inJson(json, place);
  };
  return mapValues(request, inner);
}

export function valuesOf(request: HttpRequest): { readonly text: string; readonly place: Place }[] {
  const values: { text: string; place: Place }[] = [];
  mapInnerValues(request, (value, place) => {
    if (place.isKey !== true) values.push({ text: String(value), place });
    return value;
  });
  return values;
}
