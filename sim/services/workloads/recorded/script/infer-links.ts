/** Turns each recorded request into a step: a value that an earlier response gave becomes a link, and a private one a placeholder. */
import { unescape } from "node:querystring";
import { isCommon, isRandom, isSecret } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { type Fields, type Id, stemOf, textOf } from "../../openapi/json.ts";
import { isUnknown } from "../formats/recorded-request.ts";
import { type HttpRequest, isGenerated, isRead, labelOf, onlyAsks, type Place } from "../http-request.ts";
import { requestPart } from "../response-parts.ts";
import { type Account, type Attributed, passwordKey } from "./accounts.ts";
import { chooseOffer, namesResource } from "./choose-offer.ts";
import { mapInnerValues, valuesOf } from "./inner-values.ts";
import {
  ID_NAME,
  isCredentialName,
  JWT,
  KEY_NAME,
  kindOf,
  namesOwnKind,
  ODD_WORD,
  type Offer,
  offersOf,
  VERSION,
} from "./offers.ts";
import type { PrivateValues } from "./private-values.ts";
import { MAIN_ACCOUNT, PLACEHOLDER, type Step } from "./script.ts";
import { EMAIL, formLike, GENERIC, PASSWORD, People, standInFor, UUID } from "./stand-ins.ts";

export interface Surroundings {
  /** The recorded one. */
  readonly host: string;
  /** The variables of the service. A secret that one of them has is named after it. */
  readonly env: Readonly<Record<string, string>>;
  readonly privateValues: PrivateValues;
}

/** What a browser, a proxy or a tracer adds. */
const DROPPED_PREFIX = /^(?:sec-|accept-|x-forwarded-|x-b3-|x-datadog-|cf-|proxy-|hx-(?!request|boosted))/;
const DROPPED_HEADERS = new Set(
  `cache-control host cookie content-length content-encoding transfer-encoding user-agent referer connection
  keep-alive te dnt pragma priority purpose range expect alt-used upgrade-insecure-requests if-none-match if-
  modified-since traceparent tracestate sentry-trace baggage postman-token forwarded x-real-ip trpc-accept
  x-client-data next-router-state-tree next-url`.split(/\s+/),
);
/** The client makes up a new one for each request. */
const REQUEST_ID = /idempoten|(?:request|correlation|trace|mutation)[-_]?id$/i;
/** A UUID or an ObjectId, as in a filter, an address or a binary message. */
const INNER_ID = /([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[\da-f]{24}\b)/;
const SCHEME = /^(?:Bearer|Token|JWT) /;
/** Such a request names what a later one creates. */
const NAMES_LATER = /(?:validate|check(?!out)|exists|available|preview|search)\w*\/?$/i;
const SMALL_ID = /^[1-9]\d{0,5}$/;
const OBJECT_ID = /^[\da-f]{24}$/;
const OFFERS_MAX = 60;
const HEADER_VALUES_MAX = 5;
const FIXED_KEY = /key|secret|application|client/i;

export class Linker {
  /** The recorded value of each variable that the steps name. */
  readonly variables = new Map<string, string>();
  private readonly surroundings: Surroundings;
  private readonly people = new People();
  private readonly accounts: (Account | undefined)[];
  /** Only values that some request has are looked for in responses. */
  private readonly offers = new Map<string, Offer[]>();
  private readonly numbers = new Map<string, number>();
  private readonly headerValues = new Map<string, string[]>();
  private readonly slugs = new Set<string>();
  /** The names of those that responses have set. */
  private readonly cookies = new Set<string>();
  /** The words in the labels of earlier writes. */
  private readonly written = new Set<string>();
  /** Those of reads too. */
  private readonly kinds = new Set<string>();
  /** Whether the response to a write is missing, which may have given an id or a token. */
  private lacksResponse = false;

  constructor(exchanges: readonly Attributed[], surroundings: Surroundings) {
    this.surroundings = surroundings;
    this.accounts = [...new Set(exchanges.map(({ account }) => account))];
    for (const { request, reply } of exchanges) {
      this.people.note([request.body, reply?.parts.body]);
      for (const { text, place } of valuesOf(request)) {
        const inner =
          place.name === "cookie"
            ? cookiePairs(text).map(([, value]) => value)
            : text.split(INNER_ID).filter((_, at) => at % 2 === 1);
        for (const each of [text, ...inner]) this.offers.set(each, []);
        // A client may ask whether a slug is free before it sends the title.
        if (place.part === "body" && /\w \w/.test(text) && standInFor(text, place, this.people) !== undefined)
          this.slugs.add(text.toLowerCase().replaceAll(/\W+/g, "-").replace(/-$/, ""));
        if (place.part !== "path" && place.part !== "headers") this.people.noteText(place.name, text);
      }
    }
  }

  /** Call it for each exchange in turn. */
  stepOf(exchange: Attributed, name: string): Step {
    const { request, reply, account, role } = exchange;
    const isSignIn = role === "sign-up" || role === "login";
    const replaced = new Set<string>();
    const madeUp = new Set<string>();
    const recorded: (Id | null)[] = [];
    const write = (value: Id, place: Place): Id => {
      const written = this.write(value, place, exchange);
      if (written !== value && !PASSWORD.test(place.name)) replaced.add(String(value));
      if (/^\{\{(?:uuid|like\.)/.test(String(written))) madeUp.add(String(value));
      recorded.push(...replacedBy(String(written), value, place));
      return written;
    };
    const { privateValues } = this.surroundings;
    // What follows a colon would be taken for a verb of the route, as in `/notes/7:archive`.
    const path = request.path.replaceAll(/([^/]+):([A-Za-z]+)(?=\/|$)/g, (all, id: string, verb: string) =>
      privateValues.isIn(all, true) && !privateValues.isIn(id, true) ? `${id}%3A${verb}` : all,
    );
    const template = mapInnerValues(
      { ...request, path, headers: this.headersOf(exchange) },
      (value, place) => {
        const pieces = this.piecesOf(value, place);
        return pieces === undefined
          ? write(value, place)
          : pieces.map((piece) => write(piece, place)).join("");
      },
    );
    const status = reply !== undefined && reply.status >= 300 ? reply.status : undefined;
    const step = {
      ...template,
      name,
      account: this.nameOf(account),
      isSignIn,
      status,
      recorded,
    };
    for (const offer of offersOf(
      step,
      reply?.parts ?? { sent: request.body, request: requestPart(request) },
    )) {
      const text = String(offer.value);
      if (offer.path[0] === "request" && !madeUp.has(text)) continue;
      const isSent = offer.path[0] === "sent";
      if (
        isSent &&
        (isRead(request) ||
          onlyAsks(request) ||
          NAMES_LATER.test(request.path) ||
          !(
            replaced.has(text) ||
            KEY_NAME.test(offer.name) ||
            ID_NAME.test(offer.name) ||
            namesOwnKind(offer)
          ))
      )
        continue;
      if (offer.path.some(this.people.isHandle)) continue;
      const isWanted = [text, encodeURIComponent(text), text.replace(SCHEME, "")].some((each) =>
        this.offers.has(each),
      );
      if (!isWanted || offer.path.some((key) => privateValues.isIn(key))) continue;
      const forms =
        offer.path[0] === "cookie" ? [text, encodeURIComponent(text)] : [text, text.replace(SCHEME, "")];
      for (const form of new Set(forms)) {
        const same = this.offers.get(form);
        // The first may have created it, and the last are the current ones.
        if (same?.length === OFFERS_MAX) same.splice(OFFERS_MAX / 2, 1);
        same?.push(offer);
      }
    }
    for (const cookie of Object.keys(reply?.parts.cookie ?? {})) this.cookies.add(cookie);
    for (const word of kindOf([labelOf(request)], request)) {
      this.kinds.add(word);
      if (!isRead(request)) this.written.add(word);
    }
    this.lacksResponse ||=
      !isRead(request) && reply?.status !== 204 && status === undefined && reply?.parts.body === undefined;
    return step;
  }

  /** Whether a word says nothing of the recording's people. */
  readonly mayStay = (word: string): boolean =>
    !this.people.isIn(word) && !this.surroundings.privateValues.isIn(word);

  private nameOf(account: Account | undefined): string {
    const index = this.accounts.indexOf(account);
    return index === 0 ? MAIN_ACCOUNT : `user${index + 1}`;
  }

  /** Cuts a text at the ids of earlier responses, unless it is itself from one. */
  private piecesOf(value: Id, { part, name, isKey }: Place): string[] | undefined {
    if (typeof value !== "string" || isKey === true || part === "headers" || part === "path")
      return undefined;
    if (this.isOffered(value) || PASSWORD.test(name) || !INNER_ID.test(value)) return undefined;
    const pieces = [""];
    for (const [at, piece] of value.split(INNER_ID).entries()) {
      if (at % 2 === 1 && this.isOffered(piece)) pieces.push(piece, "");
      else pieces.push(`${pieces.pop()}${piece}`);
    }
    return pieces.length > 1 ? pieces : undefined;
  }

  private isOffered = (text: string): boolean => (this.offers.get(text)?.length ?? 0) > 0;

  private headersOf({ request, account }: Attributed): Fields {
    const { accept, "content-type": type, cookie, origin, ...others } = request.headers;
    const headers: Record<string, unknown> = Object.fromEntries(
      Object.entries(others).filter(([name]) => !DROPPED_PREFIX.test(name) && !DROPPED_HEADERS.has(name)),
    );
    const [first = "*/*"] = textOf(accept).match(/^[^,;]+/) ?? [];
    if (first !== "*/*" && first !== "application/json") headers["accept"] = first;
    const media = textOf(type).replace(/;.*/, "");
    if (
      request.encoding === "text" ||
      (request.encoding === "json" && media !== "application/json" && !/urlencoded|^$/.test(media))
    )
      headers["content-type"] = media || "text/plain";
    if (origin !== undefined && !isRead(request)) headers["origin"] = origin;
    // The recording began after the login, so its cookie may be all that lets it in.
    const sessions = textOf(cookie)
      .split(/; */)
      .filter((pair) => /^[^=]*(?:sess|sid|token|auth|key|jwt)/i.test(pair) && !CSRF.test(pair));
    const isGiven = (pair: string): boolean => this.cookies.has(pair.replace(/=.*/, ""));
    if (account === undefined && sessions.length > 0 && !sessions.some(isGiven))
      headers["cookie"] = sessions.join("; ");
    // A script of the page may keep a token in a cookie.
    const stored = cookiePairs(textOf(cookie)).filter(
      ([name, value]) => !this.cookies.has(name) && !isCommon(value) && this.isOffered(value),
    );
    if (account !== undefined && stored.length > 0)
      headers["cookie"] = stored.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("; ");
    return headers;
  }

  private write(value: Id, place: Place, exchange: Attributed): Id {
    const text = String(value);
    const { part, name } = place;
    if (text === "") return value;
    const { privateValues } = this.surroundings;
    if (place.isKey === true) {
      const isPlain =
        /^\/?[\w$.[\]:-]*$/.test(text) &&
        (/^\d{1,2}$|\$ACTION_/.test(text) || !isGenerated(text)) &&
        !this.people.isHandle(text) &&
        !privateValues.isIn(text);
      return isPlain || part === "headers"
        ? value
        : (this.linkTo(value, { ...place, name: "id" }, exchange.request, true) ?? "{{word}}");
    }
    if (name === "$file") return `file${/\.\w{1,5}$/.exec(text)?.[0].toLowerCase() ?? ".txt"}`;
    if (part === "headers" && name === "origin") return "{{origin}}";
    if (part === "headers" && name === "cookie" && exchange.account !== undefined)
      return cookiePairs(text)
        .map(([key, each]) => `${key}=${this.linkTo(each, place, exchange.request, true) ?? ""}`)
        .join("; ");
    const own = this.ofAccount(text, place, exchange);
    if (own !== undefined) return own;
    const usual = part === "path" ? this.inPath(text) : standInFor(value, place, this.people);
    const isPrivate = privateValues.isIn(text, part === "path");
    const hidden = typeof value === "number" ? `{{${formLike(text)}|number}}` : "{{token}}";
    const standIn = usual ?? (isPrivate ? hidden : undefined);
    if (PASSWORD.test(name) && part !== "path" && part !== "headers" && !exchange.issued.has(text))
      return standIn ?? value;
    if (REQUEST_ID.test(name) && part !== "path") return "{{uuid}}";
    const { request } = exchange;
    const link = this.linkTo(value, place, request, standIn !== undefined);
    if (link !== undefined) return link;
    if (this.isChosenByClient(text, place, request)) return `{{${formLike(text)}}}`;
    if (part === "headers") return this.unlinkedHeader(value, place, request, standIn);
    if (part !== "path") return this.unlinkedField(value, place, request, standIn);
    return standIn === undefined ? value : EMAIL.test(text) ? standIn : this.find(value, place);
  }

  /** The id of a new resource, which no response has given. */
  private isChosenByClient(text: string, { part, name }: Place, request: HttpRequest): boolean {
    if (isRead(request) || request.method === "DELETE" || this.lacksResponse) return false;
    if (!UUID.test(text) && !(/^[\w-]{8,64}$/.test(text) && isRandom(text))) return false;
    if (part === "path")
      return request.method === "PUT" && request.path.endsWith(text) && this.accounts[0] !== undefined;
    if (part === "headers")
      return (
        UUID.test(text) &&
        ID_NAME.test(name) &&
        !FIXED_KEY.test(name) &&
        !isCredentialName(name) &&
        !/tenant|project|org|space|account|app|user/.test(name)
      );
    return (
      part === "body" &&
      /^_?(?:id|uuid)$/i.test(name) &&
      (request.method === "POST" || this.accounts[0] !== undefined)
    );
  }

  private ofAccount(text: string, place: Place, { account, role, created }: Attributed): string | undefined {
    const key = PASSWORD.test(place.name) && place.part !== "path" ? passwordKey(text) : text;
    const owner = [created, account, ...this.accounts].find((each) => each?.fields.has(key) === true);
    const field = owner?.fields.get(key);
    if (owner === undefined || field === undefined) return undefined;
    const isWord = field === "name" && (GENERIC.test(text) || /^\d+$/.test(text));
    if (
      isWord &&
      (role === undefined || place.part === "path") &&
      !/^(?:users?|user_?name|profiles?)$/i.test(place.name)
    )
      return undefined;
    if (owner === created && owner.signsUp) return `{{${this.nameOf(owner)}.${field}}}`;
    if (owner.signsUp)
      return owner === account ? `{{user.${field}}}` : field === "password" ? "{{password}}" : undefined;
    if (isWord && GENERIC.test(text)) return text;
    const count = this.accounts.filter((each) => each?.signsUp === false).indexOf(owner) + 1;
    return this.variable(
      `${count > 1 ? `ACCOUNT${count}_` : ""}${field === "password" ? "PASSWORD" : "USER"}`,
      text,
      field === "password" ? /pass|pw/i : /user|mail|login/i,
    );
  }

  /** @param fitting the names of the service's variables that may stand for it, if it is a plain word */
  private variable(suffix: string, value: string, fitting = /key|token|secret|id/i): string {
    const own = Object.entries(this.surroundings.env).filter(
      ([name, each]) => each === value && (fitting.test(name) || !isCommon(value)),
    );
    const [name = `CACHE_SIM_${suffix.toUpperCase().replaceAll(/\W/g, "_")}`] =
      own.find(([each]) => !/^(?:DB|DATABASE|PG|POSTGRES|MYSQL|REDIS|SMTP)/.test(each)) ?? [];
    // An earlier one may have been mistyped, or have expired.
    this.variables.set(name, isUnknown(value) ? "" : value);
    return `{{env.${name}}}`;
  }

  /** Undefined for a word of the route. */
  private inPath(text: string): string | undefined {
    if (EMAIL.test(text)) return "{{email}}";
    if (/^(?:0|\d\.\d|\d{4}-\d\d-\d\d)$/.test(text)) return undefined;
    const isWord = /^[A-Za-z_$~.][\w$~.,:*-]*$/.test(text) && !isGenerated(text);
    const isPrivate =
      this.people.isHandle(text) ||
      [...this.slugs].some((slug) => text.toLowerCase().startsWith(slug)) ||
      (isRandom(text) && text.length > 11);
    return isWord && !isPrivate ? undefined : "{{word}}";
  }

  /** @param isPrivate whether the value must not stay */
  private linkTo(value: Id, place: Place, request: HttpRequest, isPrivate: boolean): string | undefined {
    const text = String(value);
    const use = { text, place, request, isPrivate, isHandle: this.people.isHandle(text) };
    const offer = chooseOffer(use, this.offers.get(text) ?? []);
    if (offer === undefined) return undefined;
    const type =
      String(offer.value).replace(SCHEME, "") !== text.replace(SCHEME, "")
        ? "|encoded"
        : typeof offer.value === typeof value
          ? ""
          : typeOf(value, place);
    return `{{${[offer.step.name, ...offer.path].join(".")}${type}}}`;
  }

  private find(value: Id, place: Place, mayStay = false): string {
    const text = String(value);
    if (!this.numbers.has(text)) this.numbers.set(text, this.numbers.size + 1);
    // Such an id may be of the seed data.
    const fallback =
      (mayStay || SMALL_ID.test(text)) && !this.surroundings.privateValues.isIn(text) ? `=${text}` : "";
    return `{{find.${place.name.replaceAll(/[^\w-]/g, "") || "id"}.${this.numbers.get(text)}${fallback}${typeOf(value, place)}}}`;
  }

  /** Whether a response that the recording lacks may have given it. Keys of an API and passwords come from none. */
  private isIssued(text: string, { name }: Place, { headers }: HttpRequest): boolean {
    const isFixed = name === "cookie" || FIXED_KEY.test(name) || textOf(headers[name]).startsWith("Basic ");
    return !isFixed && this.accounts[0] !== undefined && (this.lacksResponse || isUnknown(text));
  }

  private unlinkedHeader(value: Id, place: Place, request: HttpRequest, standIn: Id | undefined): Id {
    const [text, name] = [String(value), place.name];
    if (name === "accept" || name === "content-type") return /^[\w.+/-]+$/.test(text) ? text : "*/*";
    if (CSRF.test(name) || name === "if-match") return this.find(value, place);
    if (isCredential(name, text))
      return this.isIssued(text, place, request) ? this.find(value, place) : this.variable(name, text);
    if (
      ID_NAME.test(name) &&
      (SMALL_ID.test(text) || (standIn !== undefined && this.lacksResponse && !FIXED_KEY.test(name)))
    )
      return this.find(value, place);
    if (standIn === undefined) return value;
    // Such a header may have another value in each request.
    const values = this.headerValues.get(name) ?? [];
    if (!values.includes(text)) this.headerValues.set(name, [...values, text]);
    const index = values.includes(text) ? values.indexOf(text) : values.length;
    return index >= HEADER_VALUES_MAX
      ? standIn
      : this.variable(index === 0 ? name : `${name}${index + 1}`, text);
  }

  private unlinkedField(value: Id, place: Place, request: HttpRequest, standIn: Id | undefined): Id {
    const [text, name] = [String(value), place.name];
    if (CSRF.test(name) || (isCredential(name, text) && this.isIssued(text, place, request)))
      return this.find(value, place);
    if (isCredential(name, text) && place.part === "query" && FIXED_KEY.test(name))
      return this.variable(name, text);
    if (
      this.lacksResponse &&
      VERSION.test(name) &&
      request.method !== "POST" &&
      /^\d{4}-\d\d-\d\dT|^[1-9]\d?$/.test(text) &&
      place.path.length < 4
    )
      return this.find(value, place);
    const isId = standIn !== undefined && !EMAIL.test(text) && (ID_NAME.test(name) || isGenerated(text));
    if (namesResource(place) && (SMALL_ID.test(text) || isId)) return this.find(value, place);
    // `product: 7` names one, if a response that is missing may have given it.
    const namesKind = this.lacksResponse && this.written.has(stemOf(name));
    if (OBJECT_ID.test(text) || (namesKind && (SMALL_ID.test(text) || UUID.test(text))))
      return this.find(value, place);
    if (this.lacksResponse && standIn === undefined && this.kinds.has(stemOf(name)) && ODD_WORD.test(text))
      return this.find(value, place, true);
    // Where the service is to send the browser next.
    const [, host, path = ""] = /^(?:https?:\/\/([^/]+))?((?:\/[a-z-]*)*)$/.exec(text) ?? [];
    if (!this.mayStay(path)) return standIn ?? value;
    return host === this.surroundings.host ? `{{origin}}${path}` : path === text ? value : (standIn ?? value);
  }
}

const cookiePairs = (header: string): [name: string, value: string][] =>
  header.split(/; */).map((pair) => [pair.replace(/=.*/, ""), unescape(pair.replace(/^[^=]*=?/, ""))]);

/** The value of each placeholder in a written text. A token is of no use in another session. */
function replacedBy(written: string, value: Id, { part, name }: Place): (Id | null)[] {
  const text = String(value);
  return [...written.matchAll(PLACEHOLDER)].map(({ 0: all, index }, _, { length }) => {
    // A service may trust the port of its web client by default.
    if (name === "origin" && /^https?:\/\/(?:localhost|127\.0\.0\.1)(?::\d+)?$/.test(text)) return text;
    const isToken = CSRF.test(name) || JWT.test(text) || (part === "headers" && isCredentialName(name));
    if (length > 1 || isToken || isUnknown(value) || /^\{\{(?:env\.|origin)/.test(all)) return null;
    const after = written.slice(index + all.length);
    return all === written
      ? value
      : index === 0 && text.endsWith(after)
        ? text.slice(0, -after.length)
        : null;
  });
}

const isCredential = (name: string, text: string): boolean =>
  JWT.test(text) || (isCredentialName(name) && isSecret(name, text));

/** Only JSON has types. */
const typeOf = (value: Id, { part, path }: Place): string =>
  part !== "body" && path.length < 2 ? "" : typeof value === "string" ? "|text" : "|number";
