/** Turns each recorded request into a step: a value that an earlier response gave becomes a link, and a private one a placeholder. */
import { isCommon, isRandom, isSecret } from "../../../../engine/text/secret-names.ts";
import { type Fields, type Id, plainName, textOf } from "../../openapi/json.ts";
import { isUnknown } from "../formats/recorded-request.ts";
import { type HttpRequest, isGenerated, isRead, labelOf, type Place } from "../http-request.ts";
import { type Account, type Attributed, passwordKey } from "./accounts.ts";
import { mapInnerValues, valuesOf } from "./inner-values.ts";
import {
  CSRF,
  fitOf,
  ID_NAME,
  isCredentialName,
  isIdOffer,
  JWT,
  KEY_NAME,
  type Offer,
  offersOf,
  ROLE,
  sharesKind,
  VERSION,
} from "./offers.ts";
import { MAIN_ACCOUNT, type Step } from "./script.ts";
import { EMAIL, GENERIC, PASSWORD, People, standInFor, UUID } from "./stand-ins.ts";

export interface Surroundings {
  /** The recorded one. */
  readonly host: string;
  /** The variables of the service. A secret that one of them has is named after it. */
  readonly env: Readonly<Record<string, string>>;
}

/** What a browser, a proxy or a tracer adds. */
const DROPPED_HEADER =
  /^(?:sec-|accept-|x-forwarded-|x-b3-|x-datadog-|cf-|proxy-|hx-(?!request|boosted))|^(?:host|cookie|content-length|content-encoding|transfer-encoding|user-agent|referer|connection|keep-alive|te|dnt|pragma|cache-control|priority|purpose|range|expect|alt-used|upgrade-insecure-requests|if-none-match|if-modified-since|traceparent|tracestate|sentry-trace|baggage|postman-token|forwarded|x-real-ip|trpc-accept|x-client-data)$/;
/** The client makes up a new one for each request. */
const REQUEST_ID = /idempoten|(?:request|correlation|trace|mutation)[-_]?id$/i;
/** Such a request names what a later one creates. */
const ONLY_ASKS = /(?:validate|check|exists|available|preview|search)\w*\/?$/i;
const OFFERS_MAX = 60;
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
  private readonly slugs: string[] = [];
  /** The names of those that responses have set. */
  private readonly cookies = new Set<string>();
  /** Whether the response to a write is missing, which may have given an id or a token. */
  private lacksResponse = false;

  constructor(exchanges: readonly Attributed[], surroundings: Surroundings) {
    this.surroundings = surroundings;
    this.accounts = [...new Set(exchanges.map(({ account }) => account))];
    for (const { request, reply } of exchanges) {
      this.people.note([request.body, reply?.parts.body]);
      for (const { text, place } of valuesOf(request)) {
        this.offers.set(text, []);
        if (place.part !== "path" && place.part !== "headers") this.people.noteText(place.name, text);
      }
    }
  }

  /** Call it for each exchange in turn. */
  stepOf(exchange: Attributed, name: string): Step {
    const { request, reply, account, role } = exchange;
    const isSignIn = role === "sign-up" || role === "login";
    const replaced = new Set<string>();
    const template = mapInnerValues({ ...request, headers: this.headersOf(exchange) }, (value, place) => {
      const written = this.write(value, place, exchange);
      if (written !== value && !PASSWORD.test(place.name)) replaced.add(String(value));
      return written;
    });
    const index = this.accounts.indexOf(account);
    const status = reply !== undefined && reply.status >= 300 ? reply.status : undefined;
    const step = {
      ...template,
      name,
      account: index === 0 ? MAIN_ACCOUNT : `user${index + 1}`,
      isSignIn,
      status,
    };
    for (const offer of offersOf(step, reply?.parts ?? { sent: request.body })) {
      const text = String(offer.value);
      const isSent = offer.path[0] === "sent";
      if (
        isSent &&
        (isRead(request) ||
          ONLY_ASKS.test(request.path) ||
          !(replaced.has(text) || KEY_NAME.test(offer.name) || ID_NAME.test(offer.name)))
      )
        continue;
      if (offer.path.some(this.people.isHandle)) continue;
      if (isSent && /\w \w/.test(text))
        this.slugs.push(text.toLowerCase().replaceAll(/\W+/g, "-").replace(/-$/, ""));
      const forms = offer.path[0] === "cookie" ? [text, encodeURIComponent(text)] : [text];
      for (const form of new Set(forms)) {
        const same = this.offers.get(form);
        // The first may have created it, and the last are the current ones.
        if (same?.length === OFFERS_MAX) same.splice(OFFERS_MAX / 2, 1);
        same?.push(offer);
      }
    }
    for (const cookie of Object.keys(reply?.parts.cookie ?? {})) this.cookies.add(cookie);
    this.lacksResponse ||=
      !isRead(request) && reply?.status !== 204 && status === undefined && reply?.parts.body === undefined;
    return step;
  }

  private headersOf({ request, account }: Attributed): Fields {
    const { accept, "content-type": type, cookie, origin, ...others } = request.headers;
    const headers: Record<string, unknown> = Object.fromEntries(
      Object.entries(others).filter(([name]) => !DROPPED_HEADER.test(name)),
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
    return headers;
  }

  private write(value: Id, place: Place, exchange: Attributed): Id {
    const text = String(value);
    const { part, name } = place;
    if (place.isKey === true) {
      const isPlain =
        /^[\w$.[\]:-]*$/.test(text) &&
        (/^\d{1,2}$/.test(text) || !isGenerated(text)) &&
        !this.people.isHandle(text);
      return isPlain || part === "headers"
        ? value
        : (this.linkTo(value, { ...place, name: "id" }, exchange.request, true) ?? "{{word}}");
    }
    if (name === "$file") return `file${/\.\w{1,5}$/.exec(text)?.[0].toLowerCase() ?? ".txt"}`;
    if (part === "headers" && name === "origin") return "{{origin}}";
    const own = this.ofAccount(text, place, exchange);
    if (own !== undefined) return own;
    const standIn = part === "path" ? this.inPath(text) : standInFor(value, place, this.people);
    if (PASSWORD.test(name) && part !== "path" && part !== "headers") return standIn ?? value;
    if (REQUEST_ID.test(name) && part !== "path") return "{{uuid}}";
    return (
      this.linkTo(value, place, exchange.request, standIn !== undefined) ??
      this.withoutLink(value, place, exchange, standIn)
    );
  }

  private ofAccount(text: string, place: Place, { account, role }: Attributed): string | undefined {
    const key = PASSWORD.test(place.name) && place.part !== "path" ? passwordKey(text) : text;
    const owner = [account, ...this.accounts].find((each) => each?.fields.has(key) === true);
    const field = owner?.fields.get(key);
    if (owner === undefined || field === undefined) return undefined;
    const isWord = field === "name" && (GENERIC.test(text) || /^\d+$/.test(text));
    if (
      isWord &&
      (role === undefined || place.part === "path") &&
      !/^(?:users?|user_?name|profiles?)$/i.test(place.name)
    )
      return undefined;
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
    const isWord =
      /^[A-Za-z_$~.][\w$~.,:*-]*$|^\d\.\d$|^\d{4}-\d\d-\d\d$/.test(text) &&
      (!isGenerated(text) || (/^\d{4}-/.test(text) && text.length === 10));
    const isPrivate =
      this.people.isHandle(text) ||
      this.slugs.some((slug) => text.toLowerCase().startsWith(slug)) ||
      (isRandom(text) && text.length > 11);
    return isWord && !isPrivate ? undefined : "{{word}}";
  }

  /** @param isPrivate whether the value must not stay */
  private linkTo(value: Id, place: Place, request: HttpRequest, isPrivate: boolean): string | undefined {
    const text = String(value);
    const { part, name } = place;
    const isNumber = /^\d{1,9}$/.test(text);
    const namesResource = part === "path" || ID_NAME.test(name) || ROLE.test(name);
    const label = labelOf(request);
    const fits = (offer: Offer): boolean => {
      const isSent = offer.path[0] === "sent";
      const isAlike = plainName(offer.name) === plainName(name) || sharesKind(place, request, offer);
      if (VERSION.test(name) && part !== "path") return VERSION.test(offer.name) && !isSent;
      if (isNumber) {
        const isNamed = part !== "path" && !ROLE.test(name) && !/^_?ids?$/i.test(name);
        const isOfKind =
          sharesKind(place, request, offer) &&
          (namesResource ||
            sharesKind({ ...place, path: [name] }, { ...request, path: "/", body: undefined }, offer));
        const isId = isIdOffer(offer) || (namesResource && /^number$/.test(offer.name));
        return (
          isId &&
          (isOfKind ||
            (namesResource && !isNamed && fitOf(place, request, offer) >= 3) ||
            (namesResource && plainName(offer.name) === plainName(name) && isNamed))
        );
      }
      // The same text in a second request of a kind names nothing.
      if (isSent && labelOf(offer.step) === label) return false;
      if (isPrivate) return part !== "path" || !isCommon(text) || isAlike || this.people.isHandle(text);
      if (GENERIC.test(text) || !(isIdOffer(offer) || KEY_NAME.test(offer.name))) return false;
      const isChosen =
        isSent ||
        (!isRead(offer.step) && isIdOffer(offer) && offer.path[0] === "body") ||
        /slug/.test(offer.name) ||
        offer.path[0] === "href";
      return (
        isChosen &&
        (namesResource || KEY_NAME.test(name) || isAlike) &&
        (isAlike || (!isCommon(text) && offer.path[0] !== "href"))
      );
    };
    const offers = (text === "" ? [] : (this.offers.get(text) ?? [])).filter(fits);
    const [first] = offers;
    if (first === undefined) return undefined;
    const isRenewed = CSRF.test(name) || VERSION.test(name);
    // What is typed twice is a text of its own each time, unless it is a key.
    if (
      first.path[0] === "sent" &&
      !namesResource &&
      !isRead(request) &&
      /\s/.test(text) &&
      !KEY_NAME.test(name)
    )
      return undefined;
    const rank = (offer: Offer, at: number): number =>
      isRenewed
        ? at +
          OFFERS_MAX *
            Number(
              CSRF.test(name)
                ? (offer.path[0] === "cookie") === (part === "headers")
                : sharesKind(place, request, offer),
            ) -
          OFFERS_MAX * 2 * Number(offer.path[0] === "sent")
        : isNumber
          ? fitOf(place, request, offer) - at / 1000
          : Number(offer.step === first.step) * 100 +
            (offer.path[0] === "sent" ? 20 : offer.path[0] === "cookie" ? -20 : fitOf(place, request, offer));
    const best = offers.reduce((a, b) => (rank(b, offers.indexOf(b)) > rank(a, offers.indexOf(a)) ? b : a));
    const isTyped = part === "body" || place.path.length > 1;
    const type =
      String(best.value) !== text
        ? "|encoded"
        : !isTyped || typeof best.value === typeof value
          ? ""
          : typeof value === "string"
            ? "|text"
            : "|number";
    return `{{${[best.step.name, ...best.path].join(".")}${type}}}`;
  }

  private withoutLink(value: Id, place: Place, { request }: Attributed, standIn: Id | undefined): Id {
    const text = String(value);
    const { part, name } = place;
    const type =
      part === "body" || place.path.length > 1 ? (typeof value === "string" ? "|text" : "|number") : "";
    const find = (fallback = ""): string => {
      if (!this.numbers.has(text)) this.numbers.set(text, this.numbers.size + 1);
      return `{{find.${name.replaceAll(/[^\w-]/g, "") || "id"}.${this.numbers.get(text)}${fallback}${type}}}`;
    };
    if (part !== "path" && CSRF.test(name) && text !== "") return find();
    const isCredential =
      part !== "path" && (JWT.test(text) || (isCredentialName(name) && isSecret(name, text)));
    const mayBeGiven = (this.lacksResponse || isUnknown(text)) && this.accounts[0] !== undefined;
    if (
      isCredential &&
      mayBeGiven &&
      name !== "cookie" &&
      !FIXED_KEY.test(name) &&
      !/^Basic /.test(textOf(request.headers[name]))
    )
      return find();
    if (part === "headers" && /^(?:accept|content-type)$/.test(name))
      return /^[\w.+/-]+$/.test(text) ? text : "*/*";
    if (isCredential && (part === "headers" || (FIXED_KEY.test(name) && part === "query")))
      return this.variable(name, text);
    if (part === "headers" && name === "if-match") return find();
    const namesResource = part === "path" ? standIn !== undefined : ID_NAME.test(name) || ROLE.test(name);
    if (namesResource && /^\d{1,6}$/.test(text) && text !== "0") return find(`=${text}`);
    // Clients choose the ids of some new resources.
    const isNew =
      UUID.test(text) &&
      /^_?(?:id|uuid)$/i.test(name) &&
      part === "body" &&
      request.method === "POST" &&
      !this.lacksResponse;
    if (part === "headers" && standIn !== undefined && !(namesResource && this.lacksResponse))
      return this.variable(name, text);
    if (part === "path" && EMAIL.test(text)) return "{{email}}";
    if (
      namesResource &&
      !isNew &&
      standIn !== undefined &&
      (part === "path" || ID_NAME.test(name) || isGenerated(text)) &&
      !EMAIL.test(text)
    )
      return find();
    const [, host, path = ""] = /^https?:\/\/([^/]+)((?:\/[a-z-]*)*)$/.exec(text) ?? [];
    if (host === this.surroundings.host && !this.people.isIn(path)) return `{{origin}}${path}`;
    return /^(?:\/[a-z-]*)+$/.test(text) && !this.people.isIn(text) ? value : (standIn ?? value);
  }
}
