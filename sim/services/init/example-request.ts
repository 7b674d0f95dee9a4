/**
 * Parses a working `curl` command from the user to learn how to sign in, which headers authorize, and which
 * body a route takes.
 */
import { WorkloadError } from "../workloads/generated-workload.ts";
import { isObject, jsonOf, leavesOf, mapFields } from "../workloads/openapi/json.ts";
import { parseCurl } from "../workloads/recorded/formats/curl.ts";
import { isGenerated } from "../workloads/recorded/http-request.ts";
import { handlesIn } from "../workloads/recorded/script/names.ts";
import { NO_SOURCES, type Sources } from "../workloads/recorded/script/project-sources.ts";
import { placeholderOf } from "../workloads/recorded/script/script.ts";
import { StandIns } from "../workloads/recorded/script/stand-ins.ts";
import { type Shape, TEXT_LENGTH } from "../workloads/route-table.ts";
import { InitError, type Variables } from "./draft.ts";
import { hasPassword, type KnownAccount, type SignIn, signsIn } from "./observe/account-routes.ts";
import { PASSWORD } from "./observe/schema-shape.ts";

export interface ExampleRequest {
  /** The method and path, such as `PUT /notes/:id`. */
  readonly request: string;
  /** A template of the request body, in the notation of `routes()`, with personal data removed. */
  readonly shape: Shape;
  /** The request headers, except for standard ones that every client sends. */
  readonly headers: Variables;
  /** Set if the request is a sign-in. */
  readonly signIn?: SignIn & { readonly account: KnownAccount };
}

const USUAL_HEADER =
  /^(?:accept.*|content-.*|sec-.*|if-.*|user-agent|origin|referer|host|connection|cache-control|pragma|priority|dnt|te|x-requested-with)$/;
const SHAPES: Readonly<Record<string, Shape>> = {
  "{{email}}": "email",
  "{{url}}": "url",
  "{{uuid}}": "uuid",
  "{{password}}": PASSWORD,
};

/**
 * Parses the command without sending it. An invalid one throws an `InitError` that does not quote the
 * command.
 */
export function exampleOf(curl: string, sources: Sources = NO_SOURCES): ExampleRequest {
  const { method, url, headers: all, body: given } = onlyRequest(curl);
  const { pathname, search } = new URL(url);
  const json = typeof given === "string" ? jsonOf(given) : undefined;
  const isForm = given !== undefined && typeof json !== "object";
  const body: unknown = isForm
    ? Object.fromEntries(typeof given === "string" ? new URLSearchParams(given) : given)
    : json;
  const handles = new Set(handlesIn(body).filter((handle) => !sources.hasName(handle)));
  const standIns = new StandIns(
    sources,
    leavesOf(body).map(([, value]) => String(value)),
  );
  let count = 0;
  const path = pathname.replaceAll(/[^/]+/g, (part) =>
    isGenerated(part) || handles.has(part.toLowerCase()) || /@|%40/.test(part) ? `:id${count++ || ""}` : part,
  );
  const headers = Object.fromEntries(Object.entries(all).filter(([name]) => !USUAL_HEADER.test(name)));
  const example = { request: `${method} ${path}`, shape: shapeLike(body, [], standIns), headers };
  if (method !== "POST" || !isObject(body) || !hasPassword(body) || !signsIn(pathname, body)) return example;
  const [, password] = leavesOf(body).find(([name]) => /pass|pwd/i.test(name)) ?? [];
  const account = { password: String(password) };
  return {
    ...example,
    signIn: { path: isGenerated(search) ? pathname : pathname + search, body, isForm, account },
  };
}

function onlyRequest(curl: string): ReturnType<typeof parseCurl>[number] {
  try {
    const [request, other] = parseCurl(curl);
    if (request === undefined || other !== undefined)
      throw new InitError(
        "--curl: expected one curl command. Put several into a file, and name it with --from",
      );
    if (!/^(?:GET|POST|PUT|PATCH|DELETE)$/.test(request.method))
      throw new InitError("--curl: expected a request with GET, POST, PUT, PATCH or DELETE");
    return request;
  } catch (error) {
    throw error instanceof WorkloadError ? new InitError(`--curl: ${error.message}`) : error;
  }
}

/**
 * Converts a value to a body template for `routes()`. A literal is kept only if the project's source code
 * contains it too.
 */
function shapeLike(value: unknown, path: readonly string[], standIns: StandIns): Shape {
  if (Array.isArray(value)) return value.slice(0, 1).map((item) => shapeLike(item, path, standIns));
  if (isObject(value)) return mapFields(value, (field, name) => shapeLike(field, [...path, name], standIns));
  if (typeof value !== "string" && typeof value !== "number")
    return typeof value === "boolean" ? value : null;
  const name = path.at(-1) ?? "";
  const isId = /(?:^|_)ids?$|Ids?$/.test(name);
  const standIn = standIns.of(value, { part: "body", path, name });
  if (standIn === undefined && !isId) return value;
  const placeholder = placeholderOf(String(standIn).slice(2, -2));
  if (placeholder?.kind === "sample" && !isId)
    return typeof value === "number" ? Number(placeholder.value) : placeholder.value;
  if (typeof value === "number") return "integer";
  return SHAPES[String(standIn)] ?? (value.length >= TEXT_LENGTH && !isId ? "text" : "string");
}
