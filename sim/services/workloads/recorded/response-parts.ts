/** What a response offers to later requests, and whether the service has accepted the request. */
import { unescape } from "node:querystring";
import { Parser } from "htmlparser2";
import { isErrorBody } from "../../calls/error-body.ts";
import { graphqlStatus } from "../../calls/procedure-calls.ts";
import type { Fields } from "../openapi/json.ts";
import { graphqlOf, type HttpRequest, isGenerated, jsonOf } from "./http-request.ts";

export interface RawResponse {
  readonly status: number;
  /** With names in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** Left out if it was not recorded. */
  readonly text?: string | undefined;
}

/** The beginnings of links, as in `{{post-notes.body.id}}`. */
export interface Parts {
  /** JSON, or else the text that a reader sees. */
  readonly body?: unknown;
  readonly header?: Fields;
  readonly cookie?: Fields;
  /** Of a redirect to `/notes/7?tab=2`: `{ notes: "7", tab: "2" }`. */
  readonly location?: Fields;
  /** The `input` and `meta` elements of a page, by their names. */
  readonly html?: Fields;
  /** The ids in the links and forms of a page, by the word before them. */
  readonly href?: Fields;
  /** The body of the request, or else its query. */
  readonly sent?: unknown;
}

export interface Reply {
  /** For GraphQL, what a plain request would have got. 0 is no answer. */
  readonly status: number;
  readonly parts: Parts;
  /** The path that it redirects to. */
  readonly redirect?: string | undefined;
}

const TEXT_LENGTH_MAX = 4000;
const ADDRESS_ATTRIBUTE = /^(?:href|action|formaction|(?:data-)?hx-(?:get|post|put|patch|delete)|data-url)$/;
const USUAL_HEADER =
  /^(?:content-|access-control-|cross-origin-|x-(?:powered|ratelimit|frame|content|xss|request-id)|ratelimit)|^(?:date|server|vary|connection|keep-alive|set-cookie|expires|age|transfer-encoding)$/;
const BASE = "http://service";

export function replyOf(request: HttpRequest, { status, headers, text }: RawResponse): Reply {
  const header = Object.fromEntries(headers);
  const target = header["location"] ?? header["hx-redirect"];
  const location = target !== undefined && URL.canParse(target, BASE) ? new URL(target, BASE) : undefined;
  const isPage = /html/.test(header["content-type"] ?? "") && /^\s*</.test(text ?? "");
  const parts: Parts = {
    ...(text !== undefined &&
      (isPage ? partsOfPage(text) : { body: jsonOf(text) ?? text.slice(0, TEXT_LENGTH_MAX) })),
    header: Object.fromEntries(headers.filter(([name]) => !USUAL_HEADER.test(name))),
    cookie: Object.fromEntries(cookiesIn(headers).map(([name, value]) => [name, unescape(value)])),
    location: location && Object.fromEntries([...location.searchParams, ...namedSegments(location.pathname)]),
    sent: request.body ?? request.query,
  } as Parts;
  return {
    status: graphqlOf(request) === undefined ? status : graphqlStatus(status, parts.body),
    parts,
    redirect: status >= 300 && status < 400 ? location?.pathname : undefined,
  };
}

export const isRefusal = ({ status, parts }: Reply): boolean => status >= 400 || isErrorBody(parts.body);

/** A cookie that is removed has an empty value. Domains, paths and `Secure` do not count: there is only the one service. */
export function cookiesIn(headers: RawResponse["headers"]): [name: string, value: string][] {
  return headers
    .flatMap(([name, value]) => (name === "set-cookie" ? value.split("\n") : []))
    .map((line) => {
      const [, name = "", value = ""] = /^\s*([^=;]*)=?([^;]*)/.exec(line) ?? [];
      return [name, /;\s*(?:max-age=(?:0|-)|expires=[^;]* 19\d\d )/i.test(line) ? "" : value];
    });
}

function namedSegments(path: string): [word: string, segment: string][] {
  const segments = path.split("/");
  return segments.slice(1).flatMap((segment, at) => {
    const word = segments[at] || "path";
    return segment === "" || isGenerated(word) ? [] : [[word, unescape(segment)]];
  });
}

function partsOfPage(page: string): Parts {
  const html = new Map<string, string>();
  const ids = new Map<string, Set<string>>();
  let [text, isCode] = ["", false];
  new Parser({
    onopentag(tag, attributes) {
      isCode = tag === "script" || tag === "style";
      const { name, value = attributes["content"] } = attributes;
      if ((tag === "input" || tag === "meta") && name && value && !html.has(name)) html.set(name, value);
      for (const [attribute, address] of tag === "link" ? [] : Object.entries(attributes)) {
        if (!ADDRESS_ATTRIBUTE.test(attribute) || !URL.canParse(address, BASE)) continue;
        for (const [word, segment] of namedSegments(new URL(address, BASE).pathname))
          if (/\d|-.+-/.test(segment)) ids.set(word, (ids.get(word) ?? new Set<string>()).add(segment));
      }
    },
    onclosetag: () => void (isCode = false),
    ontext: (piece) => void (text += isCode ? "" : ` ${piece}`),
  }).end(page);
  return {
    body: text.replaceAll(/\s+/g, " ").trim().slice(0, TEXT_LENGTH_MAX),
    html: Object.fromEntries(html),
    href: Object.fromEntries([...ids].map(([word, all]) => [word, [...all]])),
  };
}
