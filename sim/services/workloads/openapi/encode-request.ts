/**
 * Encodes an input as a request's path, headers and body, using the serialization styles in the OpenAPI
 * description.
 */
import {
  CONTENT_TYPES,
  DEFAULT_ACCEPT,
  encodeForm,
  encodeMultipart,
  type FormPart,
  textOrJson,
  withQuery,
} from "../encode-request.ts";
import type { EncodedRequest } from "../send-request.ts";
import { type Fields, fieldsOf, isObject, listOf, LONG_INTEGER, mapFields, textOf } from "./json.ts";
import { type Input, JSON_TYPE, type Route, SLOT } from "./routes.ts";
import { mapLeaves, partsOf } from "./schema-keywords.ts";

const DELIMITERS: Fields = { spaceDelimited: " ", pipeDelimited: "|" };

/** The concrete media type to send for each wildcard media type. */
const TYPES_IN_RANGES: Fields = {
  "text/*": "text/plain",
  "image/*": "image/png",
  "audio/*": "audio/mpeg",
  "video/*": "video/mp4",
  "multipart/*": "multipart/form-data",
};
const EXTENSIONS: Fields = { plain: "txt", "octet-stream": "bin", jpeg: "jpg", mpeg: "mp3" };
/**
 * The escapes that `allowReserved` undoes. Characters that would end the value, such as `&`, stay escaped.
 */
const RESERVED = /%(?:3A|2F|3F|40|24|2C|3B)/g;
const ACCEPT = { accept: DEFAULT_ACCEPT };

const itemsOf = (value: unknown): string[] =>
  (isObject(value) ? Object.entries(value) : [value]).flat().map(textOrJson);
const parameterOf = ({ parameters }: Route, place: string, name: string): Fields =>
  fieldsOf(parameters.find((each) => each["in"] === place && each["name"] === name));

/** Serializes a path or header parameter in OpenAPI's `simple`, `label` or `matrix` style. */
function inline(value: unknown, parameter: Fields, escape: (text: string) => string): string {
  const { name, style, explode, content } = parameter;
  if (content !== undefined) return escape(contentOf(content, value));
  const isExploded = explode === true;
  const hasPairs = isExploded && isObject(value);
  const items = hasPairs
    ? Object.entries(value).map(([key, each]) => `${escape(key)}=${escape(textOrJson(each))}`)
    : itemsOf(value).map(escape);
  let prefix = style === "label" ? "." : "";
  if (style === "matrix") prefix = hasPairs ? ";" : `;${textOf(name)}=`;
  return prefix + items.join(isExploded && prefix !== "" ? prefix : ",");
}

const contentOf = (content: unknown, value: unknown): string =>
  JSON_TYPE.test(Object.keys(fieldsOf(content))[0] ?? "*/*") ? JSON.stringify(value) : textOrJson(value);

/** Builds the request's path, without the query string. */
export function pathOf(route: Route, input: Input): string {
  return (
    route.basePath.replace(/\/$/, "") +
    route.path.replaceAll(SLOT, (_, name: string) =>
      inline(input.path?.[name], parameterOf(route, "path", name), encodeURIComponent),
    )
  );
}

export function encodeRequest(route: Route, input: Input): EncodedRequest & { readonly body: string | null } {
  if (route.procedure !== undefined) {
    const { target, body } = route.procedure.encode(route.procedure.inputOf(input));
    if (body === undefined) return { method: "GET", target, headers: { ...ACCEPT }, body: null };
    const headers = { ...ACCEPT, "content-type": "application/json" };
    return { method: "POST", target, headers, body: JSON.stringify(body) };
  }
  const query = formOf(input.query, (name) => parameterOf(route, "query", name));
  const cookie = formOf(input.cookie, (name) => parameterOf(route, "cookie", name)).replaceAll("&", "; ");
  const [type, body = null] =
    route.body === undefined || input.body === undefined ? [] : bodyOf(route.body, input.body);
  return {
    method: route.method,
    target: withQuery(pathOf(route, input), query),
    headers: {
      ...ACCEPT,
      ...mapFields(input.header, (value, name) => inline(value, parameterOf(route, "header", name), String)),
      ...(cookie !== "" && { cookie }),
      ...(type !== undefined && { "content-type": type }),
    },
    body,
  };
}

/** @param encoding an OpenAPI Parameter Object or Encoding Object */
function pairsOf(name: string, value: unknown, encoding: Fields): string[][] {
  const { style = "form", explode = style === "form", content, contentType } = encoding;
  if (content !== undefined) return [[name, contentOf(content, value)]];
  if (!hasStyle(encoding) && JSON_TYPE.test(textOf(contentType))) return [[name, JSON.stringify(value)]];
  if (style === "deepObject") return bracketed(name, value);
  if (explode !== true)
    return [[name, itemsOf(value).join(textOrJson(DELIMITERS[textOrJson(style)] ?? ","))]];
  return isObject(value)
    ? Object.entries(mapFields(value, textOrJson))
    : itemsOf(value).map((item) => [name, item]);
}

/** Whether the encoding sets `style` or `explode`, in which case OpenAPI ignores `contentType`. */
const hasStyle = (encoding: Fields): boolean => "style" in encoding || "explode" in encoding;

function formOf(fields: unknown, encodingOf: (name: string) => Fields): string {
  return Object.entries(fieldsOf(fields))
    .flatMap(([name, value]) => {
      const encoding = encodingOf(name);
      const form = encodeForm(pairsOf(name, value, encoding));
      if (form === "") return [];
      return encoding["allowReserved"] === true ? form.replaceAll(RESERVED, decodeURIComponent) : form;
    })
    .join("&");
}

function bracketed(name: string, value: unknown): string[][] {
  if (typeof value !== "object" || value === null) return [[name, textOrJson(value)]];
  return Object.entries(value).flatMap(([key, each]) => bracketed(`${name}[${key}]`, each));
}

const isBinary = (schema: unknown): boolean =>
  partsOf(schema).some(
    ({ format, contentMediaType }) => format === "binary" || contentMediaType !== undefined,
  );

/** Picks one media type from a list such as `image/png, image/jpeg`, or from a wildcard. */
function concreteType(given: string, isFile: boolean): string {
  const type = given.replace(/\s*,.*/, "");
  if (!type.includes("*")) return type;
  return textOf(TYPES_IN_RANGES[type]) || (isFile ? "application/octet-stream" : "application/json");
}

/**
 * Serializes JSON. Ids above 2^53 are held as strings, and are written as numbers wherever the schema expects
 * a number.
 */
function exactJson(value: unknown, schema: unknown): string {
  const text = JSON.stringify(value);
  if (!/"-?\d{16}/.test(text)) return text;
  const marked = mapLeaves(value, schema, (leaf, schemas) => {
    const types = schemas.flatMap(({ type }) => [type].flat().map(textOf)).join();
    const isNumber = LONG_INTEGER.test(textOf(leaf)) && /integer|number/.test(types) && !/string/.test(types);
    return isNumber ? `\0${textOf(leaf)}` : leaf;
  });
  return JSON.stringify(marked).replaceAll(/"\\u0000(-?\d+)"/g, "$1");
}

function bodyOf(body: NonNullable<Route["body"]>, value: unknown): [type: string, body: string] {
  const { schema, encoding } = body.media;
  const type = concreteType(body.type, isBinary(schema));
  const encodingOf = (name: string): Fields => fieldsOf(fieldsOf(encoding)[name]);
  if (JSON_TYPE.test(type)) return [type, exactJson(value, schema)];
  if (type.includes("urlencoded")) return [type, formOf(value, encodingOf)];
  if (!type.startsWith("multipart/form-data")) return [type, textOrJson(value)];
  const parts = Object.entries(fieldsOf(value)).flatMap(([name, field]) => {
    const own = partsOf(schema)
      .flatMap(({ properties }) => partsOf(fieldsOf(properties)[name]))
      .flatMap((each) => partsOf(each["items"] ?? each));
    return formParts(name, field, own, encodingOf(name));
  });
  return [CONTENT_TYPES.multipart, encodeMultipart(parts)];
}

/** @param schemas the field's schemas, or those of its items if it is an array */
function formParts(
  name: string,
  field: unknown,
  schemas: readonly Fields[],
  encoding: Fields,
): FormPart<string>[] {
  const isFile = schemas.some(isBinary);
  if (hasStyle(encoding) && !isFile)
    return pairsOf(name, field, encoding).map(([key = name, content = ""]) => ({ name: key, content }));
  const headers = Object.entries(fieldsOf(encoding["headers"])).flatMap(([key, header]) => {
    const { example, schema, required } = fieldsOf(header);
    const { const: only, enum: words, default: usual } = fieldsOf(schema);
    const text = example ?? only ?? listOf(words)[0] ?? usual ?? (required === true ? "1" : undefined);
    return text === undefined || /^content-type$/i.test(key) ? [] : `${key}: ${textOrJson(text)}`;
  });
  const stated = textOf(
    encoding["contentType"] ?? schemas.map((each) => each["contentMediaType"]).find(Boolean),
  );
  return [field].flat().map((each) => {
    const usual = isObject(each) ? "application/json" : "";
    const type = concreteType(stated, isFile) || (isFile ? "text/plain" : usual);
    const subtype = type.replaceAll(/.*\/|[+;].*/g, "");
    return {
      name,
      ...(isFile && { filename: `file.${textOf(EXTENSIONS[subtype]) || subtype}` }),
      type,
      headers,
      content: JSON_TYPE.test(type) ? JSON.stringify(each) : textOrJson(each),
    };
  });
}
