/**
 * Offers are the values in a response that later requests may reuse. This module lists them, and scores their
 * fit by field names.
 */
import { secrecyOf, SECRECY } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { filterFields, type Id, isId, plainName, stemOf } from "../../openapi/json.ts";
import { type HttpRequest, isGenerated, isRead, labelOf, type Place } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";
import { isNested, type Link, type RecordedStep } from "./script.ts";

export interface Offer {
  readonly step: RecordedStep;
  readonly path: Link["path"];
  /** The name of the field that holds the value. */
  readonly name: string;
  readonly value: Id;
}

export const JWT = /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/;
export const ID_NAME = /(?:^|[_.-])(?:ids?|uuids?|pk)$|[a-z\d](?:Ids?|IDs?|Uuids?|UUID)$|^(?:ID|UUID)$/;

export const OWN_ID = /^_?(?:id|uuid)$/i;

/** Matches a word with a digit or inner capitals, like the short id `2KxeDn08MR`. */
export const ODD_WORD = /^(?=.*[A-Za-z])(?=.*(?:\d|.[A-Z].*[a-z]|[a-z][A-Z]))[\w-]{5,}$/;
/** Matches the names of fields whose values are chosen by people and often must be unique. */
export const KEY_NAME = /(?:slug|key|code|sku|name|handle|number|ref|reference|alias|address|hash)$/i;
/** Matches field names that give a resource's role rather than its type. */
export const ROLE = /^(?:from|to|source|target|destination|other|parent|input|json)$/;
/** Matches the names of version fields, whose values always come from the service. */
export const VERSION = /(?:version(?:_?id)?|revision|rev|etag|if-match|(?:updated|modified)_?at)$/i;

/** Words that say nothing about a resource's type. */
const FILLER = new Set(
  `id uuid pk data result json item node edge body payload input variable record row value response where connect content
  api trpc graphql get post put patch list create add new insert save update edit set delete remove by all one my find fetch of to from for
  source target destination other parent slug key code name number ref path admin rest`
    .split(/\s+/)
    .map(stemOf),
);
const PERSON =
  /^(?:me|self|viewer|author|owner|assigne|member|recipient|sender|creator|custom(?:er)?|profil|login|signin|signup|register|session|auth)$/;

const wordsOf = (text: string): string[] =>
  text
    .split(/[^A-Za-z]+|(?<=[a-z])(?=[A-Z])/)
    .map(stemOf)
    .filter((word) => word.length > 1 && !FILLER.has(word))
    .flatMap((word) => (PERSON.test(word) ? [word, "user"] : word));

/** Returns the resource nouns of a request: `note` for both `POST /api/notes/7/create` and `createNote`. */
export function nounsOf(request: HttpRequest): string[] {
  return (
    labelOf(request)
      .split(/[ /]/)
      .slice(1)
      .map(wordsOf)
      .findLast((words) => words.length > 0) ?? []
  );
}

/**
 * Infers the resource type that a field refers to, from its own name, its enclosing object, or else its
 * request.
 */
export function kindOf(names: readonly string[], request: HttpRequest): string[] {
  const holder = holderOf(names);
  return holder.length > 0 ? holder : nounsOf(request);
}

/**
 * The words of a route between two of its ids, which name one resource and what is done with it: `order` and
 * `cancel` for `PUT /shops/1/orders/cancel/2`.
 *
 * @param segment selects the stretch with this segment. Default: the last
 */
export function stretchOf(request: HttpRequest, segment?: string): string[] {
  const stretches = labelOf(request).replace(/^\S+ /, "").split("{id}");
  const named = stretches.findLast((each) => each.split("/").includes(segment ?? "/"));
  return wordsOf(named ?? stretches.findLast((each) => wordsOf(each).length > 0) ?? "");
}

/** The resource type that a path of field names mentions last. Empty for a message's own resource. */
export const holderOf = (names: readonly string[]): string[] =>
  names.map(wordsOf).findLast((words) => words.length > 0) ?? [];

export const isCredentialName = (name: string): boolean =>
  CSRF.test(name) || secrecyOf(name) === SECRECY.always;

export const credentialHeadersOf = ({ headers }: HttpRequest): HttpRequest["headers"] =>
  filterFields(headers, (_, name) => isCredentialName(name) && !CSRF.test(name));

/**
 * Lists a response's reusable values. Skips keys that look generated, since a placeholder needs stable field
 * names.
 */
export function offersOf(step: RecordedStep, parts: Parts): Offer[] {
  const offers: Offer[] = [];
  function add(value: unknown, path: Link["path"], name: string): void {
    const [part] = path;
    if (isId(value)) return void offers.push({ step, path, name, value });
    const isDeep = isNested(part);
    for (const [key, inner] of typeof value === "object" && path.length < 12
      ? Object.entries(value ?? {})
      : []) {
      const isIndex = /^\d{1,4}$/.test(key);
      if (isIndex || ((isDeep ? /^[\w$[\]:-]+$/ : /^[\w$[\]:.-]+$/).test(key) && !isGenerated(key)))
        add(inner, [...path, key], isIndex ? name : key.replace(/^.*\[(\w+)\]$/, "$1"));
    }
  }
  for (const [part, value] of Object.entries(parts)) add(value, [part as keyof Parts], "");
  return offers;
}

export const isIdOffer = ({ path: [part], name }: Offer): boolean =>
  ID_NAME.test(name) ||
  part === "location" ||
  part === "href" ||
  part === "option" ||
  part === "request" ||
  (part === "body" && /^(?:data|json|result|)$/.test(name));

/**
 * Whether the value is the name that a request gave to what it creates, like the `collection` field of
 * `POST /collections`.
 */
export const namesOwnKind = ({ path, name, step }: Offer): boolean =>
  path[0] === "sent" && path.length === 2 && step.method === "POST" && nounsOf(step).at(-1) === stemOf(name);

/** Whether the request field and the response value refer to the same type of resource. */
export function sharesKind(place: Place, request: HttpRequest, offer: Offer): boolean {
  const offered = kindOf(offer.path.slice(1), offer.step);
  const wanted = kindOf(place.part === "path" ? [place.name] : place.path, request);
  return wanted.some(
    (word) => offered.includes(word) || (word === "user" && offer.step.isSignIn && offer.path.length < 3),
  );
}

/**
 * Scores how well a response value fits a request field. A new resource's id scores about 7 if its type
 * matches, else about 3.
 */
export function fitOf(place: Place, request: HttpRequest, offer: Offer): number {
  const { name, path, step } = offer;
  const isOwnId = OWN_ID.test(name) || path[0] === "location";
  const isCreated =
    !isRead(step) &&
    !step.isSignIn &&
    /^(?:POST|PUT)$/.test(step.method) &&
    !path.some((key) => /^\d+$/.test(key));
  return (
    4 * Number(sharesKind(place, request, offer)) +
    Number(hasSameName(place, offer) && !isOwnId) +
    (isOwnId ? 2.5 : isIdOffer(offer) ? 1 : 0) +
    Number(isCreated) -
    path.length / 20
  );
}

export const namesResource = ({ part, name }: Place): boolean =>
  part === "path" || ID_NAME.test(name) || ROLE.test(name);

/** Whether the field could refer to any type of resource, as a path segment or a field named `id` can. */
export const takesAnyKind = ({ part, name }: Place): boolean =>
  part === "path" || ROLE.test(name) || /^_?ids?$/i.test(name);

export const hasSameName = (place: Place, { name }: Offer): boolean =>
  plainName(name) === plainName(place.name);
