/** Decides which recorded values may stay in a script, and what stands in for the others. What no rule keeps is replaced. */
import { isRandom, isSecret } from "../../../../engine/text/secret-names.ts";
import { fieldsOf, type Id } from "../../openapi/json.ts";
import { isUnknown } from "../formats/recorded-request.ts";
import { isGenerated, type Place } from "../http-request.ts";
import { JWT } from "./offers.ts";

export const PASSWORD = /pass(?:word|wd|phrase)|^(?:pass|pwd?)$/i;
export const EMAIL = /^[^\s@]+@[^\s@]+$/;
export const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const PHONE = /phone|mobile|^(?:tel|fax|msisdn)$/i;
/** Names of accounts that are nobody's own, and that paths have too. */
export const GENERIC =
  /^(?:admin(?:istrator)?|root|users?|test(?:er)?|demo|guest|api|default|system|info|me|app|dev|mail|support|new)$/i;

const HANDLE = /^(?:user_?name|user|login|handle|nick(?:name)?|screen_?name|identifier)$/i;
const PERSON =
  /(?:first|last|middle|full|given|family|sur|display|maiden|real)[_-]?name|^(?:author|owner|assignee|recipient|sender|customer|member|contact|friend|guest|patient|player|holder|(?:created|updated)_?by)(?:_?name)?s?$/i;
const FREE_TEXT =
  /(?:name|title|text|body|comment|description|message|note|content|label|subject|bio|summary|search|term|keyword|slug|tag|address\d?|street|line\d|city|town|company|organi[sz]ation|employer|answer|reason|gender|sex|religion|diagnosis)s?$|^(?:q|s|query)$/i;
const CHOICE =
  /(?:type|kind|status|state|role|mode|level|priority|visibility|category|currency|country(?:_?code)?|lang(?:uage)?|locale|zone|unit|format|method|provider|plan|op|operator|action|event|permission|scope|sort(?:_?by)?|order(?:_?by)?|direction|fields|select|include|expand|populate|environment|colou?r|theme|size|accept|with)s?$/i;
const FILE = /\.(?:png|jpe?g|gif|webp|svg|pdf|txt|csv|json|md|zip|docx?|xlsx?|mp[34])$/i;
const ARTICLE = /(?:sku|coupon|promo|voucher|discount|symbol|seat|code)s?$/i;

interface Value {
  readonly text: string;
  readonly name: string;
  readonly place: Place;
  /** It has the name of a person of the recording in it. */
  readonly namesPerson: boolean;
}

const KEEP = undefined;
const like = ({ text }: Value): string => `{{${formLike(text)}}}`;

/** The form of made-up values that look like the text. */
export function formLike(text: string): string {
  if (UUID.test(text)) return "uuid";
  if (/^(?=.*[a-f])[\da-f]{12,128}$/.test(text)) return `like.${"x".repeat(text.length)}`;
  return `like.${text
    .slice(0, 64)
    .replaceAll(/[^A-Z\d_.:+/-]/g, "a")
    .replaceAll(/[A-Z]/g, "A")
    .replaceAll(/\d/g, "0")}`;
}

/** The first rule that fits counts. */
const RULES: readonly (readonly [
  fits: (value: Value) => boolean,
  standIn: string | typeof like | typeof KEEP,
])[] = [
  [({ text }) => /^(?:|true|false|null|undefined|on|off|yes|no|\*)$/.test(text), KEEP],
  // What GraphQL, superjson, Next.js and Remix need.
  [
    ({ name, place }) =>
      /^(?:operationName|sha256Hash|__typename|_method|next-action|_data|_routes)$/.test(name) ||
      /(?:^|,)meta,values\b/.test(place.path.join()),
    KEEP,
  ],
  [({ name }) => PASSWORD.test(name), "{{password}}"],
  [({ text, name }) => EMAIL.test(text) || (/mail$/i.test(name) && isUnknown(text)), "{{email}}"],
  [({ text, name }) => PHONE.test(name) && /\d{3}/.test(text), "{{phone}}"],
  [({ text, name }) => /birth|^dob$/i.test(name) && text.includes("T"), "1990-01-01T00:00:00.000Z"],
  [({ text, name }) => /birth|^dob$/i.test(name) && /^\d+[-/.]/.test(text), "1990-01-01"],
  [
    ({ text, name }) => /card|^(?:pan|number)$/i.test(name) && /^[\d -]{13,23}$/.test(text),
    "4242424242424242",
  ],
  [({ name }) => /iban/i.test(name), "DE89370400440532013000"],
  [({ text }) => /^\d+(?:\.\d+){3}$/.test(text), "192.0.2.1"],
  [({ name }) => /^(?:lat|lng|lon|latitude|longitude|coordinates)$/i.test(name), "10.5"],
  [({ name }) => /^(?:age|salary|income)$/i.test(name), "30"],
  [({ name }) => /birth.?year|year.?of.?birth/i.test(name), "1990"],
  [
    ({ text, name }) =>
      /zip|post(?:al)?.?code|ssn|^(?:pin|otp|totp|cv[cv])$|passport|tax.?(?:id|number)|birth/i.test(name) ||
      (/code$/i.test(name) && /^\d{4,}$/.test(text)),
    like,
  ],
  [({ text }) => UUID.test(text), "{{uuid}}"],
  [({ text, name }) => JWT.test(text) || (isSecret(name, text) && !/^key$/i.test(name)), "{{token}}"],
  [({ text }) => /^\w+:\/\//.test(text), "{{url}}"],
  [
    ({ text, name }) => /domain|host|address|site/i.test(name) && /^[\w.-]+\.[a-z]{2,}$/.test(text),
    "{{word}}.example.com",
  ],
  [({ text }) => FILE.test(text), ({ text }) => `{{word}}${FILE.exec(text)?.[0]}`],
  // Dates, times, amounts and colours.
  [
    ({ text }) =>
      /^(?:\d{4}-\d\d-\d\d(?:[T ][\d:.Z+-]+)?|\d\d?:\d\d(?::\d\d)?|-?\d{1,6}(?:\.\d+){0,2}|#[\da-f]{3,8})$/i.test(
        text,
      ),
    KEEP,
  ],
  [
    ({ text, name }) =>
      /^\d{1,13}$/.test(text) &&
      /(?:amount|price|total|cents|balance|size|limit|time|stamp|date|At|_at|ms|Ms)$/.test(name),
    KEEP,
  ],
  [({ text, name }) => isUnknown(text) && /url|link/i.test(name), "{{url}}"],
  [({ text }) => isUnknown(text), "{{word}}"],
  [
    ({ name, namesPerson, text }) =>
      (namesPerson || HANDLE.test(name) || PERSON.test(name)) && !/[\s\d]/.test(text),
    "{{word}}",
  ],
  [
    ({ text, name, namesPerson }) =>
      !namesPerson && CHOICE.test(name) && /^[\w ,.:;=*/+-]{1,80}$/.test(text) && !isGenerated(text),
    KEEP,
  ],
  // Lists of fields, and filters: `tags,authors.roles` or `type:paid+active:true`.
  [
    ({ text, name, namesPerson, place }) =>
      !namesPerson &&
      place.part === "query" &&
      (CHOICE.test(name) || /^(?:filter|group)s?$/.test(name)) &&
      /^[a-z_]+(?:[,.:+-]+[a-z][A-Za-z_]*)+$/.test(text),
    KEEP,
  ],
  [({ text, name }) => ARTICLE.test(name) && /^[A-Z][A-Z_-]*\d{0,3}$/.test(text), KEEP],
  // A constant of the program: `flexibleRollout`, `READ_ONLY`, or a path of JSON Patch.
  [
    ({ text, name, namesPerson }) =>
      !namesPerson &&
      /name$|^path$/i.test(name) &&
      /^(?:[a-z]+(?:[A-Z][a-z]+)+|[A-Z]+(?:_[A-Z]+)+|(?:\/[A-Za-z]+)+)$/.test(text),
    KEEP,
  ],
  [
    ({ text, name, namesPerson, place }) =>
      !namesPerson &&
      place.path.length > 0 &&
      !FREE_TEXT.test(name) &&
      // A generated passphrase or a slug.
      !/-.*-/.test(text) &&
      /^(?:[a-z][A-Za-z_:-]{0,30}\d?|[A-Z_]{1,30}(?::[a-z]{1,20})?)$/.test(text) &&
      !isRandom(text),
    KEEP,
  ],

  [
    ({ text }) => /\s/.test(text) && /\p{L}/u.test(text),
    ({ text }) => `{{text.${Math.min(200, Math.max(8, text.length))}}}`,
  ],
  [
    ({ text }) => /^\p{L}\p{Ll}{2,}$/u.test(text),
    ({ text }) => (text.length > 9 ? `{{word.${Math.min(200, text.length)}}}` : "{{word}}"),
  ],
  [() => true, like],
];

/** The people of a recording. A value that has one of their names in it never stays. */
export class People {
  /** By which a path may name them. */
  private readonly handles = new Set<string>();
  private readonly words = new Set<string>();

  note(data: unknown): void {
    if (typeof data !== "object" || data === null) return;
    const isPerson = Object.keys(fieldsOf(data)).some((name) => /mail$/i.test(name) || HANDLE.test(name));
    for (const [key, value] of Object.entries(data)) {
      if (typeof value === "string") this.noteText(key.replace(/^.*\[(\w+)\]$/, "$1"), value, isPerson);
      else this.note(value);
    }
  }

  noteText(name: string, text: string, isPerson = false): void {
    if (text.length > 100) return;
    const handle = EMAIL.test(text) ? text.replace(/@.*/, "") : HANDLE.test(name) ? text : undefined;
    if (handle !== undefined && !GENERIC.test(handle)) this.handles.add(handle.toLowerCase());
    if (handle === undefined && !PERSON.test(name) && !(isPerson && name === "name")) return;
    for (const word of wordsIn(handle ?? text))
      if (word.length > 2 && !GENERIC.test(word)) this.words.add(word);
  }

  isHandle = (text: string): boolean => this.handles.has(text.toLowerCase());
  isIn = (text: string): boolean => wordsIn(text).some((word) => this.words.has(word));
}

const wordsIn = (text: string): string[] =>
  text.split(/\P{L}+|(?<=\p{Ll})(?=\p{Lu})/u).map((word) => word.toLowerCase());

/** Undefined if the value may stay. */
export function standInFor(value: Id, place: Place, people: People): Id | undefined {
  const text = String(value);
  const given: Value = { text, name: place.name, place, namesPerson: people.isIn(text) };
  const rule = RULES.find(([fits]) => fits(given))?.[1];
  const standIn = typeof rule === "function" ? rule(given) : rule;
  if (standIn === undefined || typeof value === "string") return standIn;
  if (isUnknown(value)) return 1;
  return standIn.startsWith("{{") ? like(given).replace("}}", "|number}}") : Number(standIn);
}
