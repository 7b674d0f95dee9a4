/**
 * Turns a recorded request into a script step, replacing private values and values from earlier responses
 * with placeholders.
 */
import { memoized } from "../../../../engine/kernel/collections.ts";
import { isCommon, isRandom, isSecret } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { fieldsOf, type Id, stemOf, textOf } from "../../openapi/json.ts";
import { isUnknown } from "../formats/recorded-request.ts";
import { type HttpRequest, isGenerated, isRead, labelOf, type Place } from "../http-request.ts";
import { madeUp } from "../made-up.ts";
import type { RecordedAccount, Attributed } from "./account.ts";
import { passwordKey } from "./attribute-requests.ts";
import { Linker, typeOf } from "./infer-links.ts";
import { mapInnerValues, valuesOf } from "./inner-values.ts";
import { Names } from "./names.ts";
import {
  ID_NAME,
  isCredentialName,
  JWT,
  kindOf,
  namesResource,
  ODD_WORD,
  OWN_ID,
  VERSION,
} from "./offers.ts";
import type { PrivateValues } from "./private-values.ts";
import type { Sources } from "./project-sources.ts";
import { isSmall, type Times } from "./samples.ts";
import { MAIN_ACCOUNT, PLACEHOLDER, RECORDED_ID, sampleText, type RecordedStep } from "./script.ts";
import { EMAIL, formLike, GENERIC, PASSWORD, StandIns, textOfLength, UUID } from "./stand-ins.ts";
import { cookiePairs, headersOf, publicMediaTypes } from "./step-headers.ts";

export interface RecordingFacts {
  /** The service's host in the recording. */
  readonly host: string;
  /**
   * The service's environment variables. A recorded secret that equals one of them is replaced by the
   * variable's name.
   */
  readonly env: Readonly<Record<string, string>>;
  readonly privateValues: PrivateValues;
  readonly sources: Sources;
  readonly times?: Times | undefined;
}

/** Matches fields for which the client generates a new id on each request. */
const REQUEST_ID = /idempoten|(?:request|correlation|trace|mutation)[-_]?id$/i;
const SMALL_ID = /^[1-9]\d{0,5}$/;
const OBJECT_ID = /^[\da-f]{24}$/;
/** The default length of a `{{word}}` value. */
const WORD_LENGTH = 9;
const WRONG_PASSWORD = "{{like.Aaaaaaa-0000}}";
const HEADER_VALUES_MAX = 5;
const FIXED_KEY = /key|secret|application|client/i;

export class StepWriter {
  /** The recorded value of each environment variable that the steps use. */
  readonly variables = new Map<string, string>();
  private readonly facts: RecordingFacts;
  readonly names: Names;
  private readonly standIns: StandIns;
  private readonly linker: Linker;
  /**
   * Values that were sent twice to one route, so their replacements need not be unique. Each maps to its
   * replacement's seed.
   */
  private readonly choices = new Map<string, number>();
  private readonly accounts: (RecordedAccount | undefined)[];
  private readonly numbers = new Map<string, number>();
  private readonly headerValues = new Map<string, string[]>();
  private readonly slugs = new Set<string>();
  private readonly cookies = new Set<string>();
  /** The resource nouns in the labels of earlier writes. */
  private readonly written = new Set<string>();
  /** The resource nouns in the labels of all earlier requests, including reads. */
  private readonly kinds = new Set<string>();
  /**
   * Whether the recording lacks the response to an earlier write, which may have contained an id or a token.
   */
  private lacksResponse = false;

  constructor(exchanges: readonly Attributed[], facts: RecordingFacts) {
    this.facts = facts;
    this.accounts = [...new Set(exchanges.map(({ account }) => account))];
    const { sources, privateValues } = facts;
    const values = exchanges.map(({ request }) => valuesOf(request));
    const data = exchanges.map(({ request, reply }) => [request.query, request.body, reply?.parts.body]);
    this.names = new Names(sources, privateValues, data);
    this.linker = new Linker(values.flat(), this.names, privateValues);
    this.standIns = new StandIns(
      sources,
      values.flat().map(({ text }) => text),
      facts.times,
    );
    const firstUses = new Map<string, { readonly at: number; readonly use: string }>();
    for (const [at, { request, isRejected }] of exchanges.entries()) {
      const label = isRead(request) || isRejected === true ? undefined : labelOf(request);
      for (const { text, place } of values[at] ?? []) {
        // Derive slugs from titles in advance, since a client may check whether a slug is free before it
        // sends the title.
        if (place.part === "body" && /\w \w/.test(text) && !sources.has(text))
          this.slugs.add(text.toLowerCase().replaceAll(/\W+/g, "-").replace(/-$/, ""));
        if (label === undefined || place.part !== "body" || !/^[\p{L}_/-]+$/u.test(text)) continue;
        const use = `${label} ${place.name}`;
        const first = memoized(firstUses, text, () => ({ at, use }));
        if (first.at < at && first.use === use) memoized(this.choices, text, () => this.choices.size);
      }
    }
  }

  /** Converts one exchange to a step. Must be called for each exchange in recorded order. */
  stepOf(exchange: Attributed, name: string): RecordedStep {
    const { request, reply, account, role } = exchange;
    const isSignIn = (role === "sign-up" || role === "login") && account?.isLate !== true;
    const variables = new Map(this.variables);
    const replaced = new Set<string>();
    const chosen = new Set<string>();
    const keys = new Set<string>();
    const recorded: (Id | null)[] = [];
    const write = (value: Id, place: Place): Id => {
      const written =
        place.isKey === true
          ? this.writeKey(String(value), place, request, keys)
          : this.write(value, place, exchange);
      if (written !== value && !PASSWORD.test(place.name) && !isSample(written)) replaced.add(String(value));
      if (/^\{\{(?:uuid|like\.)/.test(String(written))) chosen.add(String(value));
      recorded.push(...replacedBy(String(written), value, place));
      return written;
    };
    const { privateValues } = this.facts;
    // Escape a colon that is part of a value, or the rest would be mistaken for a route verb, as in
    // `/notes/7:archive`.
    const path = request.path.replaceAll(/([^/]+):([A-Za-z]+)(?=\/|$)/g, (all, id: string, verb: string) =>
      (privateValues.isIn(all, true) && !privateValues.isIn(id, true)) || !this.names.isRouteWord(verb)
        ? `${id}%3A${verb}`
        : all,
    );
    const template = mapInnerValues(
      { ...request, path, headers: headersOf(exchange, this.cookies, this.linker.isOffered) },
      (value, place) => {
        const pieces = this.linker.piecesOf(value, place);
        return pieces === undefined
          ? write(value, place)
          : pieces.map((piece) => write(piece, place)).join("");
      },
    );
    const status = reply !== undefined && reply.status >= 300 ? reply.status : undefined;
    const step = { ...template, name, account: this.nameOf(account), isSignIn, status, recorded };
    if (exchange.isRejected === true) {
      // Restore the environment variables, so that a rejected token or key does not replace the working one.
      for (const [variable, value] of variables) this.variables.set(variable, value);
      return { ...step, onlyIfStored: true };
    }
    this.linker.note(step, exchange, { replaced, chosen });
    for (const cookie of Object.keys(reply?.parts.cookie ?? {})) this.cookies.add(cookie);
    for (const word of kindOf([labelOf(request)], request)) {
      this.kinds.add(word);
      if (!isRead(request)) this.written.add(word);
    }
    this.lacksResponse ||=
      !isRead(request) && reply?.status !== 204 && status === undefined && reply?.parts.body === undefined;
    return step;
  }

  private nameOf(account: RecordedAccount | undefined): string {
    const index = this.accounts.indexOf(account);
    return index === 0 ? MAIN_ACCOUNT : `user${index + 1}`;
  }

  /**
   * @param taken the placeholders already used for other keys. Equal placeholders would collapse into one
   * field
   */
  private writeKey(key: string, place: Place, request: HttpRequest, taken: Set<string>): string {
    if (this.names.isField(key, place, request)) return key;
    const link = this.linker.linkTo(key, { ...place, name: "id" }, request, true);
    if (link !== undefined) return link;
    const word = taken.size === 0 ? "{{word}}" : `{{word.${WORD_LENGTH + taken.size}}}`;
    taken.add(word);
    const [, outer] = /^([^[\]]+)\[[^[\]]+\]$/.exec(key) ?? [];
    return outer !== undefined && this.names.isField(outer, place, request) ? `${outer}[${word}]` : word;
  }

  private standInFor(value: Id, place: Place): Id | undefined {
    const standIn = this.standIns.of(value, place);
    const [, form] = /^\{\{((?:word|like)[^|}]*)\}\}$/.exec(String(standIn)) ?? [];
    const choice = this.choices.get(String(value));
    return form === undefined || choice === undefined
      ? standIn
      : `{{${sampleText(madeUp(form, `choice ${choice}`))}}}`;
  }

  private write(value: Id, place: Place, exchange: Attributed): Id {
    const text = String(value);
    const { part, name } = place;
    if (text === "") return value;
    const { privateValues } = this.facts;
    if (name === "$file") return `file${/\.\w{1,4}$/.exec(text)?.[0].toLowerCase() ?? ".txt"}`;
    if (part === "headers" && name === "origin") return "{{origin}}";
    if (part === "headers" && (name === "accept" || name === "content-type"))
      return publicMediaTypes(text, (each) => this.facts.sources.has(each) && !privateValues.isIn(each));
    if (this.isRpcEnvelope(text, place, exchange.request)) return value;
    if (part === "headers" && name === "cookie" && exchange.account !== undefined)
      return cookiePairs(text)
        .map(([key, each]) => `${key}=${this.linker.linkTo(each, place, exchange.request, true) ?? ""}`)
        .join("; ");
    const own = this.ofAccount(text, place, exchange);
    if (own !== undefined) return own;
    // Keep a rejected password wrong. The usual `{{password}}` is every generated account's password, so
    // would be accepted.
    if (exchange.isRejected === true && part === "body" && PASSWORD.test(name)) return WRONG_PASSWORD;
    const usual = part === "path" ? this.inPath(text, place) : this.standInFor(value, place);
    const isPrivate = privateValues.isIn(text, part === "path");
    const hidden = typeof value === "number" ? `{{${formLike(text)}|number}}` : "{{token}}";
    const standIn = isPrivate && (usual === undefined || isSample(usual)) ? hidden : usual;
    if (PASSWORD.test(name) && part !== "path" && part !== "headers" && !exchange.issued.has(text))
      return standIn ?? value;
    if (REQUEST_ID.test(name) && part !== "path") return "{{uuid}}";
    const { request } = exchange;
    // A value is not private if it is replaced by a constant such as `{{sample.700}}`, which is the same in
    // every request.
    const mustBeHidden = standIn !== undefined && (part === "path" || !isSample(standIn));
    const link = this.linker.linkTo(value, place, request, mustBeHidden);
    if (link !== undefined) return link;
    if (this.isChosenByClient(text, place, request)) return `{{${formLike(text)}}}`;
    if (part === "headers") return this.unlinkedHeader(value, place, request, standIn);
    // Preserve a raw body's length in bytes, since headers or earlier requests may state it.
    if (
      request.encoding === "text" &&
      part === "body" &&
      place.path.length === 0 &&
      /^\{\{(?:text|word)[.\d]*\}\}$/.test(String(standIn))
    )
      return textOfLength(/\s/.test(text) ? "text" : "word", byteLengthOf(text, request));
    if (part !== "path") return this.unlinkedField(value, place, request, standIn);
    if (standIn === undefined) return value;
    return EMAIL.test(text) || isSample(standIn) ? standIn : this.find(value, place);
  }

  /**
   * Whether this is a JSON-RPC envelope field that is safe to keep. Method names follow the same rule as path
   * segments.
   */
  private isRpcEnvelope(text: string, { part, path, name }: Place, { body }: HttpRequest): boolean {
    const isBatch = Array.isArray(body);
    const call = fieldsOf(isBatch ? body[Number(path[0])] : body);
    if (part !== "body" || path.length !== (isBatch ? 2 : 1) || !("jsonrpc" in call)) return false;
    if (this.facts.privateValues.isIn(text)) return false;
    if (name === "method") return text.split("/").every((word) => this.names.isRouteWord(word));
    return name === "jsonrpc" ? /^[12]\.0$/.test(text) : name === "id" && isSmall(text);
  }

  /** Whether the value is a client-generated id for a new resource, rather than one from a response. */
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
      part === "body" && OWN_ID.test(name) && (request.method === "POST" || this.accounts[0] !== undefined)
    );
  }

  private ofAccount(text: string, place: Place, { account, role, created }: Attributed): string | undefined {
    const key = PASSWORD.test(place.name) && place.part !== "path" ? passwordKey(text) : text;
    const owner = [created, account, ...this.accounts].find((each) => each?.fields.has(key) === true);
    const field = owner?.fields.get(key);
    if (owner === undefined || field === undefined) return undefined;
    const isWord =
      field === "name" && (GENERIC.test(text) || /^\d+$/.test(text) || this.facts.sources.has(text));
    if (
      isWord &&
      (role === undefined || place.part === "path") &&
      !/^(?:users?|user_?name|profiles?)$/i.test(place.name)
    )
      return undefined;
    if (owner === created && owner.signsUp) return `{{${this.nameOf(owner)}.${field}}}`;
    if (owner.signsUp && owner === account) return `{{user.${field}}}`;
    if (owner.signsUp) return field === "password" ? "{{password}}" : undefined;
    if (isWord && GENERIC.test(text)) return text;
    const count = this.accounts.filter((each) => each?.signsUp === false).indexOf(owner) + 1;
    return this.variable(
      `${count > 1 ? `ACCOUNT${count}_` : ""}${field === "password" ? "PASSWORD" : "USER"}`,
      text,
      field === "password" ? /pass|pw/i : /user|mail|login/i,
    );
  }

  /**
   * Returns an `{{env.NAME}}` placeholder. A common word is matched only to service variables whose names
   * match `fitting`.
   */
  private variable(suffix: string, value: string, fitting = /key|token|secret|id/i): string {
    const own = Object.entries(this.facts.env).filter(
      ([name, each]) => each === value && (fitting.test(name) || !isCommon(value)),
    );
    const [name = `CACHE_SIM_${suffix.toUpperCase().replaceAll(/\W/g, "_")}`] =
      own.find(([each]) => !/^(?:DB|DATABASE|PG|POSTGRES|MYSQL|REDIS|SMTP)/.test(each)) ?? [];
    // The latest value wins, since an earlier one may have been mistyped or have expired.
    this.variables.set(name, isUnknown(value) ? "" : value);
    return `{{env.${name}}}`;
  }

  /** Returns a replacement for a path segment, or undefined if the segment is a fixed part of the route. */
  private inPath(text: string, place: Place): Id | undefined {
    if (EMAIL.test(text)) return "{{email}}";
    const { sources } = this.facts;
    const isSlug =
      !sources.hasName(text) && [...this.slugs].some((slug) => text.toLowerCase().startsWith(slug));
    if (!isSlug && this.names.isRouteWord(text)) return undefined;
    return /^\d{4}-\d\d-\d\d$/.test(text) ? this.standIns.of(text, place) : "{{word}}";
  }

  private find(value: Id, place: Place, mayStay = false): string {
    const text = String(value);
    const number = memoized(this.numbers, text, () => this.numbers.size + 1);
    // Keep a small recorded id as the placeholder's fallback, since it may refer to seed data.
    const { privateValues, sources } = this.facts;
    const shown = mayStay || isSmall(text) || sources.has(text) ? text : RECORDED_ID;
    const fallback = (mayStay || SMALL_ID.test(text)) && !privateValues.isIn(text) ? `=${shown}` : "";
    const isNamed = place.part === "headers" || place.path.length < 2 || this.names.isKnown(place.name);
    return `{{find.${(isNamed && place.name.replaceAll(/[^\w-]/g, "")) || "id"}.${number}${fallback}${typeOf(value, place)}}}`;
  }

  /**
   * Whether the value may have come from a response that the recording lacks. API keys and passwords never
   * do.
   */
  private isIssued(text: string, { name }: Place, { headers }: HttpRequest): boolean {
    const isFixed = name === "cookie" || FIXED_KEY.test(name) || textOf(headers[name]).startsWith("Basic ");
    return !isFixed && this.accounts[0] !== undefined && (this.lacksResponse || isUnknown(text));
  }

  private unlinkedHeader(value: Id, place: Place, request: HttpRequest, standIn: Id | undefined): Id {
    const [text, name] = [String(value), place.name];
    if (CSRF.test(name) || name === "if-match") return this.find(value, place);
    if (isCredential(name, text))
      return this.isIssued(text, place, request) ? this.find(value, place) : this.variable(name, text);
    if (
      ID_NAME.test(name) &&
      (SMALL_ID.test(text) || (standIn !== undefined && this.lacksResponse && !FIXED_KEY.test(name)))
    )
      return this.find(value, place);
    if (standIn === undefined) return value;
    // Use an environment variable only for values that may be API keys, since every such variable must be set
    // for a run.
    const isOfService = Object.values(this.facts.env).includes(text);
    if (!isOfService && !isRandom(text) && !UUID.test(text)) return standIn;
    // Each distinct value of a header becomes an environment variable. Limit them, since every request may
    // have its own.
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
    const isId =
      standIn !== undefined &&
      !EMAIL.test(text) &&
      (ID_NAME.test(name) || (isGenerated(text) && !isSample(standIn)));
    if (namesResource(place) && (SMALL_ID.test(text) || isId)) return this.find(value, place);
    // A field such as `product: 7` may hold an id, if an earlier write to products has a response that was
    // not recorded.
    const namesKind = this.lacksResponse && this.written.has(stemOf(name));
    if (OBJECT_ID.test(text) || (namesKind && (SMALL_ID.test(text) || UUID.test(text))))
      return this.find(value, place);
    if (this.lacksResponse && this.kinds.has(stemOf(name)) && ODD_WORD.test(text))
      return this.find(value, place, standIn === undefined);
    // Keep a redirect target that consists of known route words.
    const [, host, path = ""] = /^(?:https?:\/\/([^/]+))?((?:\/[a-z-]*)*)$/.exec(text) ?? [];
    if (!path.split("/").every(this.names.isKnown)) return standIn ?? value;
    if (host === this.facts.host) return `{{origin}}${path}`;
    return path === text ? value : (standIn ?? value);
  }
}

/**
 * Returns the recorded value of each placeholder in `written`. Tokens become null, since they are useless in
 * another session.
 */
function replacedBy(written: string, value: Id, { part, name }: Place): (Id | null)[] {
  const text = String(value);
  return [...written.matchAll(PLACEHOLDER)].map(({ 0: all, index }, _, { length }) => {
    // Keep a localhost origin, since a service may trust its web client's port by default.
    if (name === "origin" && /^https?:\/\/(?:localhost|127\.0\.0\.1)(?::\d+)?$/.test(text)) return text;
    const isToken = CSRF.test(name) || JWT.test(text) || (part === "headers" && isCredentialName(name));
    const isIssued = isToken && all !== "{{token}}";
    if (length > 1 || isIssued || isUnknown(value) || /^\{\{(?:env\.|origin)/.test(all)) return null;
    if (all === written) return value;
    const [before, after] = [written.slice(0, index), written.slice(index + all.length)];
    return text.startsWith(before) && text.endsWith(after)
      ? text.slice(index, text.length - after.length)
      : null;
  });
}

/** Decoding replaces invalid UTF-8 bytes, so for such a body only `Content-Length` has the true length. */
const byteLengthOf = (text: string, { headers }: HttpRequest): number =>
  (text.includes("\uFFFD") && Number(headers["content-length"])) ||
  Buffer.byteLength(text.replaceAll("\uFFFD", "?"));

const isSample = (written: Id): boolean => String(written).startsWith("{{sample.");

const isCredential = (name: string, text: string): boolean =>
  JWT.test(text) || (isCredentialName(name) && isSecret(name, text));
