/** Writes an input as the path, headers and body of a request, in the styles that the description gives. */
import type { Input } from "./inputs.ts";
import { type Fields, fieldsOf, isObject, mapFields } from "./json.ts";
import { JSON_TYPE, type Route, SLOT } from "./routes.ts";
import { partsOf } from "./schema-keywords.ts";

const BOUNDARY = "simulated-form-boundary";
const DELIMITERS: Fields = { spaceDelimited: " ", pipeDelimited: "|" };

const plain = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value ?? null));
const itemsOf = (value: unknown): string[] =>
  (isObject(value) ? Object.entries(value) : [value]).flat().map(plain);

/** Without the query. */
export function pathOf({ basePath, path }: Route, input: Input): string {
  return (
    basePath.replace(/\/$/, "") +
    path.replaceAll(SLOT, (_, name: string) => itemsOf(input.path?.[name]).map(encodeURIComponent).join())
  );
}

export function encodeRequest(
  route: Route,
  input: Input,
): { target: string; headers: Record<string, string>; body: string | null } {
  const query = formOf(input.query, (name) =>
    route.parameters.find((each) => each["in"] === "query" && each["name"] === name),
  );
  const cookie = formOf(input.cookie, () => ({ explode: false })).replaceAll("&", "; ");
  const [type, body = null] =
    route.body === undefined || input.body === undefined ? [] : bodyOf(route.body, input.body);
  return {
    target: pathOf(route, input) + (query === "" ? "" : `?${query}`),
    headers: {
      accept: "application/json, */*;q=0.5",
      ...mapFields(input.header, (value) => itemsOf(value).join()),
      ...(cookie !== "" && { cookie }),
      ...(type !== undefined && { "content-type": type }),
    },
    body,
  };
}

function formOf(fields: unknown, encodingOf: (name: string) => unknown): string {
  return Object.entries(fieldsOf(fields))
    .flatMap(([name, value]): string[][] => {
      const { style = "form", explode = style === "form", content } = fieldsOf(encodingOf(name));
      if (content !== undefined) return [[name, JSON.stringify(value)]];
      if (style === "deepObject") return bracketed(name, value);
      if (explode !== true) return [[name, itemsOf(value).join(plain(DELIMITERS[plain(style)] ?? ","))]];
      return isObject(value)
        ? Object.entries(mapFields(value, plain))
        : itemsOf(value).map((item) => [name, item]);
    })
    .map((pair) => pair.map(encodeURIComponent).join("="))
    .join("&");
}

function bracketed(name: string, value: unknown): string[][] {
  if (typeof value !== "object" || value === null) return [[name, plain(value)]];
  return Object.entries(value).flatMap(([key, each]) => bracketed(`${name}[${key}]`, each));
}

function bodyOf({ type, media }: NonNullable<Route["body"]>, value: unknown): [type: string, body: string] {
  if (JSON_TYPE.test(type)) return [type.includes("*") ? "application/json" : type, JSON.stringify(value)];
  if (type.includes("urlencoded")) return [type, formOf(value, (name) => fieldsOf(media["encoding"])[name])];
  if (!type.startsWith("multipart/form-data")) return [type, plain(value)];
  const parts = Object.entries(fieldsOf(value)).flatMap(([name, field]) => {
    const isFile = partsOf(media["schema"])
      .flatMap(({ properties }) => partsOf(fieldsOf(properties)[name]))
      .flatMap((schema) => partsOf(schema["items"] ?? schema))
      .some(({ format, contentMediaType }) => format === "binary" || contentMediaType !== undefined);
    const head = `Content-Disposition: form-data; name=${JSON.stringify(name)}${isFile ? '; filename="file.txt"\r\nContent-Type: text/plain' : ""}`;
    return [field].flat().map((each) => `--${BOUNDARY}\r\n${head}\r\n\r\n${plain(each)}\r\n`);
  });
  return [`multipart/form-data; boundary=${BOUNDARY}`, `${parts.join("")}--${BOUNDARY}--\r\n`];
}
