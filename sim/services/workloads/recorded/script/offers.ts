/** The values that responses offer to later requests, and how well one fits a place by their names. */
import { secrecyOf, SECRECY } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { type Id, isId, plainName, stemOf } from "../../openapi/json.ts";
import { type HttpRequest, isGenerated, isRead, labelOf, type Place } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";
import { isNested, type Link, type RecordedStep } from "./script.ts";

export interface Offer {
  readonly step: RecordedStep;
  readonly path: Link["path"];
  /** Of its field. */
  readonly name: string;
  readonly value: Id;
}

export const JWT = /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/;
export const ID_NAME = /(?:^|[_.-])(?:ids?|uuids?|pk)$|[a-z\d](?:Ids?|IDs?|Uuids?|UUID)$|^(?:ID|UUID)$/;

export const OWN_ID = /^_?(?:id|uuid)$/i;

/** With a digit or with capitals inside, as a short id such as `2KxeDn08MR` has. */
export const ODD_WORD = /^(?=.*[A-Za-z])(?=.*(?:\d|.[A-Z].*[a-z]|[a-z][A-Z]))[\w-]{5,}$/;
/** Chosen by people, and often unique. */
export const KEY_NAME = /(?:slug|key|code|sku|name|handle|number|ref|reference|alias|address|hash)$/i;
/** The role of a resource, and not its kind. */
export const ROLE = /^(?:from|to|source|target|destination|other|parent|input|json)$/;
/** Only the service can have chosen these. */
export const VERSION = /(?:version(?:_?id)?|revision|rev|etag|if-match|(?:updated|modified)_?at)$/i;

/** Words that say nothing of the kind of a resource. */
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

/** What a request is about: `note` for `POST /api/notes/7/create`, and for `createNote`. */
export function nounsOf(request: HttpRequest): string[] {
  return (
    labelOf(request)
      .split(/[ /]/)
      .slice(1)
      .map(wordsOf)
      .findLast((words) => words.length > 0) ?? []
  );
}

/** The kind of resource that a field names: by its own name, by the object that it is in, or by its request. */
export function kindOf(names: readonly string[], request: HttpRequest): string[] {
  return names.map(wordsOf).findLast((words) => words.length > 0) ?? nounsOf(request);
}

export const isCredentialName = (name: string): boolean =>
  CSRF.test(name) || secrecyOf(name) === SECRECY.always;

/** Links name fields, so a field that is named after a value is left out. */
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

/** The name that a request has given to what it creates, as `collection` in `POST /collections`. */
export const namesOwnKind = ({ path, name, step }: Offer): boolean =>
  path[0] === "sent" && path.length === 2 && step.method === "POST" && nounsOf(step).at(-1) === stemOf(name);

/** @returns whether the place and the offer are about the same kind of resource */
export function sharesKind(place: Place, request: HttpRequest, offer: Offer): boolean {
  const offered = kindOf(offer.path.slice(1), offer.step);
  const wanted = kindOf(place.part === "path" ? [place.name] : place.path, request);
  return wanted.some(
    (word) => offered.includes(word) || (word === "user" && offer.step.isSignIn && offer.path.length < 3),
  );
}

/** Higher is better. The id of a new resource of the right kind has about 7, and of any kind about 3. */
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

/** Its name does not say of which kind the resource is. */
export const takesAnyKind = ({ part, name }: Place): boolean =>
  part === "path" || ROLE.test(name) || /^_?ids?$/i.test(name);

export const hasSameName = (place: Place, { name }: Offer): boolean =>
  plainName(name) === plainName(place.name);
