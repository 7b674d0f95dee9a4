/** Finds the values in a recording's requests that were taken from earlier responses. */
import type { Id } from "../../openapi/json.ts";
import { type HttpRequest, isRead, isReadOnlyPost, type Place } from "../http-request.ts";
import { requestPart } from "../response-parts.ts";
import type { Attributed } from "./account.ts";
import { chooseOffer } from "./choose-offer.ts";
import type { valuesOf } from "./inner-values.ts";
import type { Names } from "./names.ts";
import { ID_NAME, KEY_NAME, namesOwnKind, type Offer, offersOf } from "./offers.ts";
import type { PrivateValues } from "./private-values.ts";
import { linkText, type RecordedStep } from "./script.ts";
import { PASSWORD } from "./stand-ins.ts";
import { cookiePairs } from "./step-headers.ts";

/** Matches a UUID or an ObjectId inside a longer string, such as a filter, a URL or a binary message. */
const INNER_ID = /([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[\da-f]{24}\b)/;

const SCHEME = /^(?:Bearer|Token|JWT) /;

/** Matches paths such as `/check-slug`, whose requests only mention a name that a later request creates. */
const NAMES_LATER = /(?:validate|check(?!out)|exists|available|preview|search)\w*\/?$/i;

const OFFERS_MAX = 60;

/** Returns a placeholder's type suffix. Only values in a body or in nested JSON have types. */
export const typeOf = (value: Id, { part, path }: Place): string =>
  part !== "body" && path.length < 2 ? "" : typeof value === "string" ? "|text" : "|number";

export class Linker {
  /** The response values by their text. Only values that some request sends are tracked. */
  private readonly offers = new Map<string, Offer[]>();
  private readonly names: Names;
  private readonly privateValues: PrivateValues;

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

  /**
   * Returns a placeholder for the value's source response, if any. `isPrivate` means that the value must not
   * appear in the script.
   */
  linkTo(value: Id, place: Place, request: HttpRequest, isPrivate: boolean): string | undefined {
    const text = String(value);
    const use = { text, place, request, isPrivate, isHandle: this.names.isHandle(text) };
    const offer = chooseOffer(use, this.offers.get(text) ?? []);
    if (offer === undefined) return undefined;
    const isEncoded = String(offer.value).replace(SCHEME, "") !== text.replace(SCHEME, "");
    const conversion = typeof offer.value === typeof value ? "" : typeOf(value, place);
    const type = isEncoded ? "|encoded" : conversion;
    return `{{${linkText({ step: offer.step.name, path: offer.path })}${type}}}`;
  }

  /** Splits a string around ids from earlier responses, unless the whole string came from a response. */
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

  /**
   * Records values that later requests may reuse. `replaced` values became placeholders; the client generated
   * `chosen` ones.
   */
  note(
    step: RecordedStep,
    { request, reply }: Attributed,
    { replaced, chosen }: Readonly<Record<"replaced" | "chosen", ReadonlySet<string>>>,
  ): void {
    const parts = reply?.parts ?? { sent: request.body, request: requestPart(request) };
    const storesNothing = isRead(request) || isReadOnlyPost(request) || NAMES_LATER.test(request.path);
    for (const offer of offersOf(step, parts)) {
      const text = String(offer.value);
      if (offer.path[0] === "request" && !chosen.has(text)) continue;
      const isKey = (): boolean =>
        replaced.has(text) || KEY_NAME.test(offer.name) || ID_NAME.test(offer.name) || namesOwnKind(offer);
      if (offer.path[0] === "sent" && (storesNothing || !isKey())) continue;
      const isWanted = [text, encodeURIComponent(text), text.replace(SCHEME, "")].some((each) =>
        this.offers.has(each),
      );
      if (!isWanted || !this.mayName(offer, request)) continue;
      const forms =
        offer.path[0] === "cookie" ? [text, encodeURIComponent(text)] : [text, text.replace(SCHEME, "")];
      for (const form of new Set(forms)) {
        const same = this.offers.get(form);
        // When full, drop the middle entry: the first responses may have created the value, and the last are
        // current.
        if (same?.length === OFFERS_MAX) same.splice(OFFERS_MAX / 2, 1);
        same?.push(offer);
      }
    }
  }

  /**
   * Whether a placeholder may refer to this response value. It would spell out the value's key path, so no
   * key may be private.
   */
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
