/** Decodes a recorded request's query and body, and splits batched requests. */
import { trpcStatus } from "../../../calls/procedure-calls.ts";
import { type Fields, fieldsOf, isObject, listOf, mapFields, parsedJson } from "../../openapi/json.ts";
import { isOnSocket } from "../../sockets/methods.ts";
import type { FormField, RecordedRequest } from "../formats/recorded-request.ts";
import { graphqlOf, type HttpRequest, valuesByName } from "../http-request.ts";
import type { RawResponse } from "../response-parts.ts";

export function decoded({ method, headers, body }: RecordedRequest, url: URL): HttpRequest {
  const plain = {
    method,
    path: url.pathname + (isOnSocket(method) ? url.hash : ""),
    query: fieldsFrom([...url.searchParams]),
    headers,
  };
  if (body === undefined || method === "GET") return plain;
  const type = headers["content-type"] ?? "";
  if (type.startsWith("multipart/"))
    return {
      ...plain,
      encoding: "multipart",
      body: fieldsFrom(typeof body === "string" ? multipartFields(body) : body),
    };
  if (typeof body !== "string") return { ...plain, encoding: "form", body: fieldsFrom(body) };
  const json = /json/.test(type) || /^\s*[[{]/.test(body) ? parsedJson(body) : undefined;
  if (json !== undefined) return { ...plain, encoding: "json", body: json };
  return /urlencoded/.test(type)
    ? { ...plain, encoding: "form", body: fieldsFrom([...new URLSearchParams(body)]) }
    : { ...plain, encoding: "text", body };
}

const fieldsFrom = (pairs: readonly FormField[]): Fields =>
  mapFields(valuesByName(pairs), (all) =>
    listOf(all).length > 1 || Array.isArray(listOf(all)[0]) ? all : listOf(all)[0],
  );

/**
 * Parses leniently: browsers omit file contents and cmd drops carriage returns, which a strict parser would
 * reject.
 */
function multipartFields(text: string): FormField[] {
  const [boundary] = /^--\S+/m.exec(text) ?? [];
  return (boundary === undefined ? [] : text.split(boundary)).flatMap((part): FormField[] => {
    const [, head = "", value = ""] = /^\r?\n(.*?)\r?\n\r?\n(.*?)(?:\r?\n)?$/s.exec(part) ?? [];
    const [name, file] = [/[; ]name="([^"]*)"/, /filename="([^"]*)"/].map((each) => each.exec(head)?.[1]);
    return name === undefined || file === "" ? [] : [[name, file === undefined ? value : { $file: file }]];
  });
}

export interface Decoded {
  readonly request: HttpRequest;
  readonly response: RawResponse | undefined;
}

/** Splits a tRPC or GraphQL batch into one request per call. */
export function unbatched(request: HttpRequest, response: RawResponse | undefined): Decoded[] {
  const { path, body, query } = request;
  const isTrpc = query["batch"] === "1" && (isObject(query["input"] ?? body) || /trpc/i.test(path));
  const isGraphql =
    Array.isArray(body) && body.length > 0 && body.every((each) => graphqlOf({ ...request, body: each }));
  if (!isTrpc && !isGraphql) return [{ request, response }];
  const results = parsedJson(response?.text ?? "");
  const responseAt = (at: number): RawResponse | undefined => {
    const result: unknown = Array.isArray(results) ? results[at] : undefined;
    return (
      response && {
        ...response,
        status: isTrpc ? trpcStatus(207, result) : response.status,
        text: JSON.stringify(result),
      }
    );
  };
  if (isGraphql)
    return body.map((each: unknown, at) => ({
      request: { ...request, body: each },
      response: responseAt(at),
    }));
  const { batch: _, input, ...others } = query;
  const folder = path.slice(0, path.lastIndexOf("/") + 1);
  return path
    .slice(folder.length)
    .split(/,|%2C/i)
    .map((procedure, at) => {
      const own = fieldsOf(input)[at];
      const single = {
        ...request,
        path: folder + procedure,
        query: own === undefined ? others : { ...others, input: isObject(own) ? own : JSON.stringify(own) },
        ...(request.method !== "GET" && { encoding: "json" as const, body: fieldsOf(body)[at] }),
      };
      return { request: single, response: responseAt(at) };
    });
}
