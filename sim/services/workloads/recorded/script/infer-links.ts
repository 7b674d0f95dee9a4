/** Infers the links of a recording: a value of a request is a link if an earlier response has offered it. */
import type { Id } from "../../openapi/json.ts";
import { type HttpRequest, isRead, onlyAsks, type Place } from "../http-request.ts";
import { requestPart } from "../response-parts.ts";
import type { Attributed } from "./accounts.ts";
import { chooseOffer } from "./choose-offer.ts";
import type { valuesOf } from "./inner-values.ts";
import type { Names } from "./names.ts";
import { ID_NAME, KEY_NAME, namesOwnKind, type Offer, offersOf } from "./offers.ts";
import type { PrivateValues } from "./private-values.ts";
import { linkText, type RecordedStep } from "./script.ts";
import { PASSWORD } from "./stand-ins.ts";
import { cookiePairs } from "./step-headers.ts";

/** A UUID or an ObjectId, as in a filter, an address or a binary message. */
const INNER_ID = /([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[\da-f]{24}\b)/;

const SCHEME = /^(?:Bearer|Token|JWT) /;

/** Such a request names what a later one creates. */
const NAMES_LATER = /(?:validate|check(?!out)|exists|available|preview|search)\w*\/?$/i;

const OFFERS_MAX = 60;

/** Only JSON has types. */
export const typeOf = (value: Id, { part, path }: Place): string =>
  part !== "body" && path.length < 2 ? "" : typeof value === "string" ? "|text" : "|number";

export class Linker {
  /** Only values that some request has are looked for in responses. */
  private readonly offers = new Map<string, Offer[]>();
  private readonly names: Names;
  private readonly privateValues: PrivateValues;

  /** @param values those of all requests */
  constructor(values: ReturnType<typeof valuesOf>, names: Names, privateValues: PrivateValues) {
    [this.names, this.privateValues] = [names, privateValues];
    for (const { text, place } of values) {
      const inner =
        place.name === "cookie"
          ? cookiePairs(text).map(([, value]) => value)
          : text.split(INNER_ID).filter((_, at) => at % 2 === 1);
      for (const each of [text, ...inner]) this.offers.set(each, []);
    }
  }

  /** @param isPrivate whether the value must not stay */
  linkTo(value: Id, place: Place, request: HttpRequest, isPrivate: boolean): string | undefined {
    const text = String(value);
    const use = { text, place, request, isPrivate, isHandle: this.names.isHandle(text) };
    const offer = chooseOffer(use, this.offers.get(text) ?? []);
    if (offer === undefined) return undefined;
    const type =
      String(offer.value).replace(SCHEME, "") !== text.replace(SCHEME, "")
        ? "|encoded"
        : typeof offer.value === typeof value
          ? ""
          : typeOf(value, place);
    return `{{${linkText({ step: offer.step.name, path: offer.path })}${type}}}`;
  }

  /** Cuts a text at the ids of earlier responses, unless it is itself from one. */
  piecesOf(value: Id, { part, name, isKey }: Place): string[] | undefined {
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

  readonly isOffered = (text: string): boolean => (this.offers.get(text)?.length ?? 0) > 0;

  /** Notes what an exchange offers to later ones. Its step has `replaced` these values by placeholders, and the client has `chosen` those. */
  note(
    step: RecordedStep,
    { request, reply }: Attributed,
    { replaced, chosen }: Readonly<Record<"replaced" | "chosen", ReadonlySet<string>>>,
  ): void {
    for (const offer of offersOf(
      step,
      reply?.parts ?? { sent: request.body, request: requestPart(request) },
    )) {
      const text = String(offer.value);
      if (offer.path[0] === "request" && !chosen.has(text)) continue;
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
      const isWanted = [text, encodeURIComponent(text), text.replace(SCHEME, "")].some((each) =>
        this.offers.has(each),
      );
      if (!isWanted || !this.mayName(offer, request)) continue;
      const forms =
        offer.path[0] === "cookie" ? [text, encodeURIComponent(text)] : [text, text.replace(SCHEME, "")];
      for (const form of new Set(forms)) {
        const same = this.offers.get(form);
        // The first may have created it, and the last are the current ones.
        if (same?.length === OFFERS_MAX) same.splice(OFFERS_MAX / 2, 1);
        same?.push(offer);
      }
    }
  }

  /** A link has the keys that lead to its value in its text. */
  private mayName({ path: [part, ...keys] }: Offer, request: HttpRequest): boolean {
    const { names, privateValues } = this;
    if (keys.some((key) => names.isHandle(key) || privateValues.isIn(key))) return false;
    if (part === "sent")
      return keys.every((key, at) =>
        names.isField(key, { part: "body", path: keys.slice(0, at), name: "" }, request),
      );
    if (part === "header" || part === "cookie" || part === "html" || part === "request") return true;
    return keys.every(
      (key, at) =>
        /^\d+$/.test(key) || names.isKnown(key) || (at === 0 && part === "body" && ID_NAME.test(key)),
    );
  }
}
