/**
 * A recorded value stays in a script only if it appears in the project's sources. Any other gets a
 * placeholder of the same shape.
 */
import { isSecret } from "../../../../engine/text/secret-names.ts";
import type { Id } from "../../openapi/json.ts";
import { isUnknown } from "../formats/recorded-request.ts";
import type { Place } from "../http-request.ts";
import { JWT } from "./offers.ts";
import type { Sources } from "./project-sources.ts";
import { createSampleDates, isSmall, NUMBER, sampleNumber, type Times } from "./samples.ts";
import { sampleText } from "./script.ts";

export const PASSWORD = /pass(?:word|wd|phrase)|^(?:pass|pwd?)$/i;
export const EMAIL = /^[^\s@]+@[^\s@]+$/;
export const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const PHONE = /phone|mobile|^(?:tel|fax|msisdn)$/i;
/** Generic account names, which identify no person and also occur in routes. */
export const GENERIC =
  /^(?:admin(?:istrator)?|root|users?|test(?:er)?|demo|guest|api|default|system|info|me|app|dev|mail|support|new)$/i;

/** Matches JSON and JavaScript literals, a checkbox's `on`, and the wildcard. */
const LITERAL = /^(?:|true|false|null|undefined|on|\*)$/;
/**
 * Fields whose values are code identifiers set by GraphQL, jQuery, Next.js or Remix, rather than user data.
 */
const OF_PROTOCOL =
  /^(?:operationName|sha256Hash|__typename|_method|x-http-method-override|x-requested-with|next-action|_data|_routes)$/;
const FILE = /\.(?:png|jpe?g|gif|webp|svg|pdf|txt|csv|json|md|zip|docx?|xlsx?|mp[34])$/i;

/** Fixed samples for formats with a checksum or range limits, which random characters would violate. */
const FORMATS: readonly (readonly [format: RegExp, sample: string])[] = [
  [/^[2-6]\d{3}(?:[ -]?\d){11,12}$/, "4242424242424242"],
  [/^[A-Z]{2}\d\d(?: ?[A-Z\d]){11,30}$/, "DE89370400440532013000"],
  [/^\d{1,3}(?:\.\d{1,3}){3}$/, "192.0.2.1"],
  [/^#[\da-f]{3,8}$/i, "#336699"],
];

const HEX = /^(?=.*[a-f])[\da-f]{12,128}$/;
const PATTERN_LENGTH_MAX = 64;
/** Generated values appear in plans and reports, so their length is capped. */
const LENGTH_MAX = 99_999;

export const textOfLength = (form: "text" | "word", length: number): string =>
  `{{${form}.${Math.min(LENGTH_MAX, length)}}}`;

/** Returns the placeholder pattern that generates values shaped like this text. */
export function formLike(text: string): string {
  if (UUID.test(text)) return "uuid";
  if (HEX.test(text)) return `like.${"x".repeat(text.length)}`;
  return `like.${text
    .slice(0, PATTERN_LENGTH_MAX)
    .replaceAll(/[^A-Z\d_.:+/-]/g, "a")
    .replaceAll(/[A-Z]/g, "A")
    .replaceAll(/\d/g, "0")}`;
}

export class StandIns {
  private readonly sources: Sources;
  private readonly sampleDate: (text: string) => string | undefined;

  /** @param texts every value in the recording's requests */
  constructor(sources: Sources, texts: readonly string[], times?: Times) {
    this.sources = sources;
    this.sampleDate = createSampleDates(texts, times);
  }

  /** Returns a replacement for the value, or undefined if it is safe to keep. */
  of(value: Id, place: Place): Id | undefined {
    const text = String(value);
    const { name, path } = place;
    // Keep protocol values, including superjson's type annotations in `meta.values`.
    if (LITERAL.test(text) || OF_PROTOCOL.test(name) || /(?:^|,)meta,values\b/.test(path.join()))
      return undefined;
    if (typeof value === "number") return isUnknown(value) ? 1 : this.ofNumber(value, name);
    if (PASSWORD.test(name)) return "{{password}}";
    if (EMAIL.test(text) || (/mail$/i.test(name) && isUnknown(text))) return "{{email}}";
    if (PHONE.test(name) ? /\d{3}/.test(text) : /^\+\d[\d ()-]{7,}$/.test(text)) return "{{phone}}";
    if (isUnknown(text)) return /url|link/i.test(name) ? "{{url}}" : "{{word}}";
    if (NUMBER.test(text)) return this.ofNumber(text, name);
    const isToken = JWT.test(text) || (isSecret(name, text) && !/^key$/i.test(name));
    if (isToken && !UUID.test(text)) return /^\d+$/.test(text) ? `{{${formLike(text)}}}` : "{{token}}";
    return !isToken && this.isInSources(text, place) ? undefined : this.ofText(text);
  }

  private isInSources(text: string, { part }: Place): boolean {
    // Split a query value that may be a field list or a filter: `tags,authors.roles`, `-createdAt` or
    // `type:paid+active:true`.
    const words = part === "query" && !/\d/.test(text) ? text.split(/[,.:+*()-]| (?=asc|desc)/i) : [text];
    return this.sources.has(text) || words.every((word) => LITERAL.test(word) || this.sources.has(word));
  }

  private ofNumber(value: Id, name: string): string | undefined {
    const text = String(value);
    const type = typeof value === "number" ? "|number" : "";
    if (PASSWORD.test(name) || isSecret(name, text) || !NUMBER.test(text))
      return `{{${formLike(text)}${type}}}`;
    if (isSmall(text) || this.sources.hasNumber(text, name)) return undefined;
    return `{{${sampleText(sampleNumber(value))}${type}}}`;
  }

  private ofText(text: string): string {
    const sample = this.sampleDate(text) ?? FORMATS.find(([format]) => format.test(text))?.[1];
    if (sample !== undefined) return `{{${sampleText(sample)}}}`;
    if (/^\w+:\/\//.test(text)) return "{{url}}";
    if (FILE.test(text)) return `{{word}}${FILE.exec(text)?.[0]}`;
    if (/\s/.test(text) && /\p{L}/u.test(text)) return textOfLength("text", Math.max(8, text.length));
    if (text.length > PATTERN_LENGTH_MAX && !HEX.test(text)) return textOfLength("word", text.length);
    if (!/^\p{L}\p{Ll}{2,}$/u.test(text)) return `{{${formLike(text)}}}`;
    return text.length > 9 ? textOfLength("word", text.length) : "{{word}}";
  }
}
