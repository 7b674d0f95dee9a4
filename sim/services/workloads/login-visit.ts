/** Imitates a browser during a login: keeps cookies and sends the CSRF token back. */
import { isErrorBody } from "../calls/error-body.ts";
import { cookieHeader, type CookieJar, cookiesFor, cookiesOf, keepCookies, withCookies } from "./cookies.ts";
import { jsonOf, leavesOf } from "./openapi/json.ts";
import { LOGIN_PAGE } from "./request-names.ts";
import { type Connection, jsonRequest, sendRequest } from "./send-request.ts";
import type { Served } from "./openapi/served-description.ts";
import { CONTENT_TYPES } from "./encode-request.ts";

export interface LoginResponse {
  readonly isAccepted: boolean;
  readonly headers: Headers;
  /** The response body, parsed if it is JSON. */
  readonly body: unknown;
  /** A summary for error messages, such as `POST /login got HTTP 401`. */
  readonly description: string;
}

export interface LoginVisit {
  /** Returns the headers for the next request: the fixed headers, the cookies and the CSRF token. */
  headers(): Readonly<Record<string, string>>;
  /** Sends a POST if there is a body, and otherwise a GET. */
  send(path: string, body?: object, isForm?: boolean): Promise<LoginResponse>;
  /** @returns whether a CSRF token was found in the page or its cookies */
  fetchCsrf(path: string): Promise<boolean>;
}

export const CSRF = /[cx]srf|authenticity|verificationtoken|antiforgery/i;
const RESPONSE_LENGTH_MAX = 200;

export function createLoginVisit(
  { url, ...connection }: Connection,
  fixed: Readonly<Record<string, string>> = {},
): LoginVisit {
  const cookies: CookieJar = new Map();
  let csrf: { readonly header: string; readonly field?: string; readonly token: string } | undefined;

  const headers = (): Readonly<Record<string, string>> =>
    withCookies(
      { ...fixed, ...(csrf && { [csrf.header]: csrf.token }) },
      (target) => cookieHeader(cookies, target) || cookiesOf(fixed)(target),
    );

  async function send(
    path: string,
    fields?: object,
    isForm = false,
    hasMoved = false,
  ): Promise<LoginResponse> {
    const form = { ...fields, ...(csrf?.field !== undefined && { [csrf.field]: csrf.token }) };
    const asForm = {
      headers: { "content-type": CONTENT_TYPES.form },
      body: String(new URLSearchParams(form)),
    };
    const request = { ...jsonRequest(path, fields), ...(isForm && fields && asForm) };
    // `path` may also be an operation such as `mutation login`, or the URL of another service.
    const isPath = path.startsWith("/");
    const response = await sendRequest({ ...connection, url: isPath ? url : "" }, request, headers());
    const { status, text, location } = response;
    // A login applies to all routes, so a cookie without a path defaults to `/`.
    keepCookies(cookies, response.headers, "/");
    const target = location === undefined ? "" : targetOf(location, url + path);
    if ((status === 307 || status === 308) && !hasMoved) return send(target, fields, isForm, true);
    const body = jsonOf(text);
    const isRedirect = status >= 301 && status <= 303;
    // Follow the redirect if no cookie was set, because the token can then only come from the redirect's
    // target.
    if (isRedirect && cookies.size === 0 && !hasMoved && !LOGIN_PAGE.test(target))
      return send(target, undefined, false, true);
    return {
      isAccepted: isRedirect ? !LOGIN_PAGE.test(target) : status < 300 && !isErrorBody(body),
      headers: response.headers,
      body,
      description:
        `${isPath ? `${request.method} ` : ""}${path} got HTTP ${status} ${isRedirect ? `to ${target}` : text.slice(0, RESPONSE_LENGTH_MAX)}`.trim(),
    };
  }

  async function fetchCsrf(path: string): Promise<boolean> {
    const { body, isAccepted } = await send(path);
    const named = typeof body === "string" ? fieldsInPage(body) : leavesOf(body);
    const [field, token] =
      named.find(([name]) => isAccepted && (CSRF.test(name) || (CSRF.test(path) && name === "token"))) ?? [];
    // Skip the `_csrf` cookie, which holds the secret from which tokens are derived, not a token.
    const { name = "", value } =
      cookiesFor(cookies).find(
        (each) => CSRF.test(each.name) && each.name !== "_csrf" && each.value !== "",
      ) ?? {};
    if (field !== undefined) csrf = { header: "x-csrf-token", field, token: String(token) };
    else if (value !== undefined)
      csrf = {
        header: /xsrf/i.test(name) ? "x-xsrf-token" : "x-csrf-token",
        token: decodeURIComponent(value),
      };
    return csrf !== undefined;
  }

  return { headers, send, fetchCsrf };
}

/**
 * Whether the response is the usual redirect after a form submission. It does not show whether the form was
 * accepted.
 */
export const isFormRedirect = ({ status, location = "" }: Omit<Served, "text">): boolean =>
  (status === 302 || status === 303) && !LOGIN_PAGE.test(location);

/**
 * Resolves a URL against `base` and returns its path and query. The host is dropped, since it is the
 * production host.
 */
export function targetOf(link: string, base: string): string {
  const { pathname, search } = new URL(URL.canParse(link, base) ? link : "/", base);
  return pathname + search;
}

function fieldsInPage(html: string): (readonly [string, string])[] {
  return (html.match(/<(?:input|meta)\b[^<>]*>/gi) ?? []).flatMap((tag) => {
    const [name, value] = [/\bname=["']?([\w-]+)/, /\b(?:value|content)=["']?([^\s"'>]+)/].map(
      (pattern) => pattern.exec(tag)?.[1],
    );
    return name === undefined || value === undefined ? [] : [[name, value] as const];
  });
}
