/** Encodes query strings and request bodies, for both generated and recorded requests. */
import type { EncodedRequest } from "./send-request.ts";
import { fieldsOf } from "./openapi/json.ts";

const BOUNDARY = "simulated-form-boundary";

export const DEFAULT_ACCEPT = "application/json, */*;q=0.5";

export const CONTENT_TYPES = {
  json: "application/json",
  form: "application/x-www-form-urlencoded",
  text: "text/plain",
  multipart: `multipart/form-data; boundary=${BOUNDARY}`,
};

/** Returns a string unchanged, and any other value as JSON. */
export const textOrJson = (value: unknown): string =>
  typeof value === "string" ? value : JSON.stringify(value ?? null);

/** @param pairs the form's fields, as `[name, value]` */
export const encodeForm = (pairs: readonly (readonly unknown[])[]): string =>
  pairs.map((pair) => pair.map((each) => encodeURIComponent(textOrJson(each))).join("=")).join("&");

export const withQuery = (path: string, query: string): string => (query === "" ? path : `${path}?${query}`);

export interface FormPart<Content = string | Uint8Array> {
  readonly name: string;
  readonly filename?: string;
  readonly type?: string;
  readonly headers?: readonly string[];
  readonly content: Content;
}

/** @returns a string, unless a part is binary */
export function encodeMultipart(parts: readonly FormPart<string>[]): string;
export function encodeMultipart(parts: readonly FormPart[]): NonNullable<EncodedRequest["body"]>;
export function encodeMultipart(parts: readonly FormPart[]): NonNullable<EncodedRequest["body"]> {
  const chunks = parts.flatMap(({ name, filename, type = "", headers = [], content }) => {
    const file = filename === undefined ? "" : `; filename=${JSON.stringify(filename)}`;
    const head = [
      `--${BOUNDARY}`,
      `Content-Disposition: form-data; name=${JSON.stringify(name)}${file}`,
      ...(type === "" ? [] : [`Content-Type: ${type}`]),
      ...headers,
    ];
    return [`${head.join("\r\n")}\r\n\r\n`, content, "\r\n"];
  });
  chunks.push(`--${BOUNDARY}--\r\n`);
  return chunks.every((chunk) => typeof chunk === "string")
    ? chunks.join("")
    : new Uint8Array(Buffer.concat(chunks.map((chunk) => Buffer.from(chunk))));
}

/** Lists the fields of an object as `[name, value]`, with one pair for each item of an array. */
export const pairsOf = (fields: unknown): [string, unknown][] =>
  Object.entries(fieldsOf(fields)).flatMap(([name, value]) =>
    [value].flat().map((each): [string, unknown] => [name, each]),
  );
