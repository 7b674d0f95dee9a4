/** Decides which headers of a recorded request are kept in the script. */
import { unescape } from "node:querystring";
import { isCommon } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { type Fields, filterFields, textOf } from "../../openapi/json.ts";
import { isOnSocket } from "../../sockets/methods.ts";
import { isRead } from "../http-request.ts";
import type { Attributed } from "./account.ts";

/** Headers that browsers, proxies and tracers add. */
const DROPPED_PREFIX =
  /^(?:sec-(?!websocket-protocol)|accept-(?:encoding|language|charset)$|x-forwarded-|x-b3-|x-datadog-|cf-|proxy-|hx-(?!request|boosted))/;

const DROPPED_HEADERS = new Set(
  `cache-control pragma if-none-match if-modified-since if-range range
  host cookie content-length content-encoding transfer-encoding user-agent referer connection keep-alive te dnt priority purpose
  expect alt-used upgrade-insecure-requests traceparent tracestate sentry-trace baggage postman-token forwarded x-real-ip
  trpc-accept x-client-data next-router-state-tree next-url`.split(/\s+/),
);

export const cookiePairs = (header: string): [name: string, value: string][] =>
  header.split(/; */).map((pair) => [pair.replace(/=.*/, ""), unescape(pair.replace(/^[^=]*=?/, ""))]);

/**
 * Whether the replay's default `Accept` (prefer JSON, accept anything) is equivalent to the recorded header.
 */
const isLikeDefault = (accept: string, reply: Attributed["reply"]): boolean =>
  /^(?:application\/json, *(?:text\/plain, *)?)?\*\/\*(?:;q=[\d.]+)?$/.test(accept) &&
  (!accept.startsWith("*") ||
    reply === undefined ||
    (reply.redirect === undefined && textOf(reply.parts.body) === ""));

/** Removes the parameters that may be private from a list of media types. */
export function publicMediaTypes(header: string, isPublic: (text: string) => boolean): string {
  const mayStay = (parameter: string): boolean => {
    const [, value] = /^; *[\w-]+="?([^"]*)"? *$/.exec(parameter) ?? [];
    return value !== undefined && (/^\d{1,2}(?:\.\d{1,3})?$/.test(value) || isPublic(value));
  };
  const parameters = /;(?:"[^"]*"|[^;,])*/g;
  const types = header.replaceAll(parameters, "").split(",");
  if (!types.every((type) => /^ *[\w.+*/-]+ *$/.test(type))) return "*/*";
  return header.replaceAll(parameters, (parameter) => (mayStay(parameter) ? parameter : ""));
}

/** @param cookies the names of the cookies that earlier responses have set */
export function headersOf(
  { request, reply, account, role }: Attributed,
  cookies: ReadonlySet<string>,
  isOffered: (text: string) => boolean,
): Fields {
  const { accept, "content-type": type, cookie, origin, ...others } = request.headers;
  const headers = filterFields(others, (_, name) => !DROPPED_PREFIX.test(name) && !DROPPED_HEADERS.has(name));
  // An acceptance works only once, so a login must not need its token.
  if (
    role === "login" &&
    account?.isLate === true &&
    isOffered(textOf(others["authorization"]).replace(/^\w+ /, ""))
  )
    delete headers["authorization"];
  if (accept !== undefined && !isLikeDefault(textOf(accept), reply)) headers["accept"] = accept;
  // Bodies are sent as UTF-8, whatever they were recorded in.
  const media = textOf(type).replace(/; *charset=[^;]*/i, "");
  if (
    request.encoding === "text" ||
    (request.encoding === "json" && media !== "application/json" && !/urlencoded|^$/.test(media))
  )
    headers["content-type"] = media || "text/plain";
  // On a write this header is a precondition: create the resource only if it does not exist.
  if (!isRead(request) && others["if-none-match"] === "*") headers["if-none-match"] = "*";
  if (origin !== undefined && (!isRead(request) || isOnSocket(request.method))) headers["origin"] = origin;
  // If the recording began after the login, keep its session cookie, which may be the only credential.
  const sessions = textOf(cookie)
    .split(/; */)
    .filter((pair) => /^[^=]*(?:sess|sid|token|auth|key|jwt)/i.test(pair) && !CSRF.test(pair));
  const isGiven = (pair: string): boolean => cookies.has(pair.replace(/=.*/, ""));
  if (account === undefined && sessions.length > 0 && !sessions.some(isGiven))
    headers["cookie"] = sessions.join("; ");
  // Keep cookies in which the page's JavaScript stored a token from an earlier response.
  const stored = cookiePairs(textOf(cookie)).filter(
    ([name, value]) => !cookies.has(name) && !isCommon(value) && isOffered(value),
  );
  if (account !== undefined && stored.length > 0)
    headers["cookie"] = stored.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("; ");
  return headers;
}
