/**
 * Extracts the values in a response that later requests can use, and decides whether the service accepted the
 * request.
 */
import { unescape } from "node:querystring";
import { Parser } from "htmlparser2";
import { isErrorBody } from "../../calls/error-body.ts";
import { type FailedField, failedFieldsIn, graphqlStatus } from "../../calls/procedure-calls.ts";
import { cookiesIn } from "../cookies.ts";
import { CSRF } from "../login-visit.ts";
import { type Fields, fieldsOf, leavesOf, parsedJson } from "../openapi/json.ts";
import { SIGN_UP_PAGE } from "../request-names.ts";
import { embeddedValues, type Texts } from "./embedded-values.ts";
import { graphqlOf, type HttpRequest, isGenerated, isRead } from "./http-request.ts";

export interface RawResponse {
  readonly status: number;
  /** Header names are lower-case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The body, if it was recorded. */
  readonly text?: string | undefined;
}

/** The parts of a response that a placeholder can refer to, such as `body` in `{{post-notes.body.id}}`. */
export interface Parts {
  /** The parsed JSON, or else the visible text. */
  readonly body?: unknown;
  readonly header?: Fields;
  readonly cookie?: Fields;
  /** The values in a redirect target. `/notes/7?tab=2` gives `{ notes: "7", tab: "2" }`. */
  readonly location?: Fields;
  /** The values of a page's `input` and `meta` elements, by name. */
  readonly html?: Fields;
  /** The ids in a page's link and form URLs, keyed by the preceding word in the URL. */
  readonly href?: Fields;
  /** The option values of each `select` element, by name. */
  readonly option?: Fields;
  /** The request's body, or else its query. */
  readonly sent?: unknown;
  /** A write request's id headers, and its path segments keyed by the preceding word. */
  readonly request?: Fields;
  /** The values from an email (see `valuesInMail`). Set only if a later request needs them. */
  readonly mail?: Fields;
  /** Values found inside strings and scripts (see `embeddedValues`). */
  readonly embedded?: Fields;
}

export interface Reply {
  /** The HTTP status, or 0 if there was no response. GraphQL errors are mapped to an equivalent status. */
  readonly status: number;
  readonly failedFields?: readonly FailedField[];
  readonly parts: Parts;
  /** The path of the redirect target. */
  readonly redirect?: string | undefined;
  /** The error message on the page returned for a form submission. Many such pages have status 200. */
  readonly error?: string | undefined;
}

const TEXT_LENGTH_MAX = 4000;
const ADDRESS_ATTRIBUTE = /^(?:href|action|formaction|(?:data-)?hx-(?:get|post|put|patch|delete)|data-url)$/;
const USUAL_HEADER =
  /^(?:content-|access-control-|cross-origin-|x-(?:powered|ratelimit|frame|content|xss|request-id)|ratelimit)|^(?:date|server|vary|connection|keep-alive|set-cookie|expires|age|transfer-encoding)$/;
const ERROR =
  /(?:^| )(?:(?:(?:form|field)-)?errors?(?:-?(?:message|list))?|alert-(?:danger|error)|invalid-feedback)(?: |$)/;
const HIDDEN = /(?:^| )(?:hidden|d-none)(?: |$)|display: *none/;
/** Matches a UUID, an ObjectId, or a numeric id in an `hx-vals` attribute. */
const ID_IN_ATTRIBUTE = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[\da-f]{24}\b|(?<="id": ?"?)\d+/;
const OPTIONS_MAX = 300;
const BASE = "http://service";

export function replyOf(request: HttpRequest, { status, headers, text }: RawResponse): Reply {
  const header = Object.fromEntries(headers);
  const target = header["location"] ?? header["hx-redirect"] ?? header["x-remix-redirect"];
  const location = target !== undefined && URL.canParse(target, BASE) ? new URL(target, BASE) : undefined;
  const isPage = /html/.test(header["content-type"] ?? "") && /^\s*</.test(text ?? "");
  const partsOf = isPage ? partsOfPage : partsOfData;
  const { error, texts, ...ofBody }: Page = text === undefined ? {} : partsOf(text);
  let embedded: Fields | undefined;
  const parts: Parts = {
    ...ofBody,
    header: Object.fromEntries(headers.filter(([name]) => !USUAL_HEADER.test(name))),
    cookie: Object.fromEntries(
      cookiesIn(headers).map(({ name, value, isRemoved }) => [name, isRemoved ? "" : unescape(value)]),
    ),
    location: location && Object.fromEntries([...location.searchParams, ...namedSegments(location.pathname)]),
    sent: request.body ?? request.query,
    request: isRead(request) ? undefined : requestPart(request),
    // Computed lazily, since few requests need embedded values.
    get embedded() {
      return (embedded ??= embeddedValues({
        code: texts?.code ?? (typeof parts.body === "string" ? [text ?? ""] : []),
        fields: [...(texts?.fields ?? leavesOf(parts.body)), ...Object.entries(parts.header ?? {})],
        cookies: parts.cookie ?? {},
      }));
    },
  } as Parts;
  // A SvelteKit form action reports its status in the body.
  const { type, status: inner } = fieldsOf(parts.body);
  const own = status === 200 && type === "failure" && typeof inner === "number" ? inner : status;
  return {
    ...(graphqlOf(request) === undefined
      ? { status: own }
      : { status: graphqlStatus(status, parts.body), failedFields: failedFieldsIn(parts.body) }),
    parts,
    redirect:
      status >= 300 && status < 400
        ? location && new URL(target ?? "", BASE + request.path).pathname
        : undefined,
    error: isRead(request) ? undefined : (error ?? errorOfRedirect(request, location)),
  };
}

export const requestPart = ({ path, headers }: HttpRequest): Fields =>
  Object.fromEntries([
    ...namedSegments(path),
    ...Object.entries(headers).filter(([name]) => name.endsWith("id")),
  ]);

export const isRefusal = ({ status, parts, error }: Reply): boolean =>
  status >= 400 || error !== undefined || isErrorBody(parts.body);

/**
 * Detects a rejected form by its redirect: back to the same sign-up page, or to a URL with an `error`
 * parameter.
 */
function errorOfRedirect({ path }: HttpRequest, location: URL | undefined): string | undefined {
  if (location === undefined) return undefined;
  const isBack = location.pathname === path && SIGN_UP_PAGE.test(path);
  return isBack || location.searchParams.get("error")
    ? `to ${location.pathname}${location.search}`
    : undefined;
}

/** Returns the tokens in a 4xx response that let a multi-step login continue. */
export const pendingTokensOf = ({ status, parts }: Reply): string[] =>
  leavesOf(status >= 400 && status < 500 ? parts.body : undefined).flatMap(([name, value]) =>
    /token|ticket|challenge/i.test(name) && !CSRF.test(name) && /^\S{16,}$/.test(String(value))
      ? String(value)
      : [],
  );

export function namedSegments(path: string): [word: string, segment: string][] {
  const segments = path.split("/");
  return segments.slice(1).flatMap((segment, at) => {
    const word = segments[at] || "path";
    return segment === "" || isGenerated(word) ? [] : [[word, unescape(segment)]];
  });
}

/** Returns the ids in an attribute, each named after the preceding word in its URL, or else `id`. */
function idsIn([attribute, value]: [string, string]): [word: string, id: string][] {
  if (!ADDRESS_ATTRIBUTE.test(attribute) || !URL.canParse(value, BASE)) {
    const [id] = (/^data-(?:\w+-)?id$/.test(attribute) ? /^[\w-]+$/ : ID_IN_ATTRIBUTE).exec(value) ?? [];
    return id === undefined ? [] : [["id", id]];
  }
  const { pathname, searchParams } = new URL(value, BASE);
  // Keep values with a digit, and slugs: several hyphenated words that follow a collection name.
  return [...namedSegments(pathname), ...searchParams].filter(
    ([word, id]) => /\d/.test(id) || (word !== "path" && /-.+-/.test(id)),
  );
}

type Page = Parts & Pick<Reply, "error"> & { readonly texts?: Omit<Texts, "cookies"> };

const partsOfData = (text: string): Page => ({ body: parsedJson(text) ?? text.slice(0, TEXT_LENGTH_MAX) });

function partsOfPage(page: string): Page {
  const texts = { code: [] as string[], fields: [] as [string, string][] };
  const html = new Map<string, string>();
  const ids = new Map<string, Set<string>>();
  const options = new Map<string, string[]>();
  /** The role of each open element, innermost last. */
  const open: ("script" | "style" | "hidden" | "error" | undefined)[] = [];
  let [text, error, select] = ["", "", ""];
  new Parser({
    onopentag(tag, attributes) {
      const { class: classes = "", style = "" } = attributes;
      const isHidden = "hidden" in attributes || HIDDEN.test(`${classes} ${style}`) || tag === "template";
      if (tag === "script" || tag === "style") open.push(tag);
      else if (isHidden) open.push("hidden");
      else open.push(ERROR.test(classes) ? "error" : undefined);
      if (tag === "script") texts.code.push("");
      else if (tag !== "link") texts.fields.push(...Object.entries(attributes));
      const { name = attributes["id"], value = attributes["content"] } = attributes;
      if ((tag === "input" || tag === "meta") && name && value && !html.has(name)) html.set(name, value);
      if (tag === "select") select = name ?? "";
      if (tag === "option" && value)
        options.set(select, [...(options.get(select) ?? []), value].slice(0, OPTIONS_MAX));
      for (const [word, id] of tag === "link" ? [] : Object.entries(attributes).flatMap(idsIn))
        ids.set(word, (ids.get(word) ?? new Set<string>()).add(id));
    },
    onclosetag: () => void open.pop(),
    ontext(piece) {
      if (open.at(-1) === "script") texts.code.push(`${texts.code.pop() ?? ""}${piece}`);
      if (open.includes("script") || open.includes("style")) return;
      text += ` ${piece}`;
      if (open.at(-1) === "error" && !open.includes("hidden")) error += ` ${piece}`;
    },
  }).end(page);
  return {
    body: text.replaceAll(/\s+/g, " ").trim().slice(0, TEXT_LENGTH_MAX),
    error: error.replaceAll(/\s+/g, " ").trim() || undefined,
    texts,
    option: Object.fromEntries(options),
    html: Object.fromEntries(html),
    href: Object.fromEntries([...ids].map(([word, all]) => [word, [...all]])),
  };
}
