/** A script is a recording with placeholders for its ids, secrets and personal data. It is what `init` writes, and what is replayed. */
import type { Fields, Id } from "../../openapi/json.ts";
import { numbered } from "../../request-names.ts";
import type { HttpRequest } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";

export interface RecordedStep extends HttpRequest {
  /** By which links name it, such as `post-notes`. */
  readonly name: string;
  /** Whose cookies and tokens it is sent with. */
  readonly account: string;
  /** Each user sends these first. */
  readonly isSignIn: boolean;
  /** It ends the session, so only trials send it. */
  readonly isSignOut?: boolean | undefined;
  /** A message that the later steps on its socket send first. */
  readonly isSubscription?: boolean;
  /** A later step takes a value from the mail that it causes. */
  readonly sendsMail?: boolean | undefined;
  /** The recorded status, if it was no 2xx. */
  readonly status?: number | undefined;
  /** The recording rejected this request. It is left out unless its replay stores something, such as a failed attempt. */
  readonly onlyIfStored?: boolean | undefined;
  /** The keys of the slots that get their recorded values, because the service treats made-up ones differently. */
  readonly pinned?: readonly string[];
  /** Fields that its answer must have, with these values. Of those with `*`, one is enough. */
  readonly answer?: Fields | undefined;
  /** The path that it must redirect to, with `*` for any segment, or `back` for any path. */
  readonly redirect?: string | undefined;
  readonly recorded?: RecordedValues | undefined;
}

/** What each placeholder of a step has replaced, in their order. Null for a token. They are private. */
export type RecordedValues = readonly (Id | null)[];

export const isMeantToFail = ({ status = 0 }: RecordedStep): boolean => status >= 400;

export const MAIN_ACCOUNT = "user";
/** Somebody who never signs in. */
export const VISITOR = "visitor";

const MADE_UP = ["text", "word", "email", "phone", "url", "uuid", "token", "password"] as const;

interface Typed {
  /** What the value is converted to. */
  readonly as?: "text" | "number" | "encoded" | undefined;
}

/** `{{post-notes.body.id}}` */
export interface Link extends Typed {
  readonly kind: "link";
  readonly step: string;
  readonly path: readonly [keyof Parts, ...string[]];
}

/** As it stands between the braces. */
export const linkText = ({ step, path }: Pick<Link, "step" | "path">): string => [step, ...path].join(".");

/** The parts of a response that a link follows field by field. In the others, a name may have dots. */
export const isNested = (part: string): part is keyof Parts =>
  /^(?:body|sent|href|option|embedded)$/.test(part);
const isFlat = (part: string): part is keyof Parts =>
  /^(?:header|cookie|location|html|mail|request)$/.test(part);

/** `{{find.note.2=17}}`: a link that the replay looks for. Equal numbers were equal values, and 17 is tried too. */
export interface Find extends Typed {
  readonly kind: "find";
  readonly name: string;
  readonly number: string;
  readonly fallback: string | undefined;
}

/** In place of the 17: the recorded id, which is private. */
export const RECORDED_ID = "?";

export type Placeholder =
  | Link
  | Find
  /** `{{email}}`, `{{text.20}}` for so many characters, or `{{like.AAA-000}}` for letters and digits in a pattern. */
  | (Typed & { readonly kind: "made-up"; readonly form: string })
  /** `{{sample.700}}`: a constant in place of the recorded value. */
  | (Typed & { readonly kind: "sample"; readonly value: string })
  /** `{{user.email}}` of the account that sends it, or `{{user2.email}}` of the one that it creates. */
  | (Typed & { readonly kind: "user"; readonly field: string; readonly account?: string })
  /** `{{env.API_KEY}}` */
  | (Typed & { readonly kind: "env"; readonly variable: string })
  | (Typed & { readonly kind: "origin" });

export const PLACEHOLDER = /\{\{([a-z][^{}\s]*)\}\}/gi;

/** @param text without its braces. @returns undefined if it is none */
export function placeholderOf(text: string): Placeholder | undefined {
  const [, plain = "", type] = /^(.*?)(?:\|(text|number|encoded))?$/.exec(text) ?? [];
  const as = type as Typed["as"];
  const [first = "", second = "", ...rest] = plain.split(".");
  if (plain === "origin") return { kind: "origin" };
  if (MADE_UP.some((form) => form === plain) || /^(?:like\..+|(?:text|word)\.[1-9]\d{0,4})$/.test(plain))
    return { kind: "made-up", form: plain, as };
  if (/^user\d*\.(?:email|name|phone|password)$/.test(plain))
    return { kind: "user", field: second, as, ...(first !== MAIN_ACCOUNT && { account: first }) };
  if (/^env\.\w+$/.test(plain)) return { kind: "env", variable: second, as };
  const [, name, number = "", fallback] = /^find\.([\w-]+)(?:\.(\d+))?(?:=(.+))?$/.exec(plain) ?? [];
  if (name !== undefined) return { kind: "find", name, number: number || name, fallback, as };
  if (isNested(second)) return { kind: "link", step: first, path: [second, ...rest], as };
  if (first === "sample" && second !== "" && !/^(?:header|cookie|location|html|request)$/.test(second))
    return { kind: "sample", value: plain.slice("sample.".length).replaceAll("%20", " "), as };
  return isFlat(second) && rest.length > 0
    ? { kind: "link", step: first, path: [second, rest.join(".")], as }
    : undefined;
}

export const sampleText = (value: string): string => `sample.${value.replaceAll(" ", "%20")}`;

const contentOf = ({ path, query, headers, body }: HttpRequest): string =>
  JSON.stringify([path, query, headers, body]);

/** The texts between the braces. */
export const placeholdersIn = (request: HttpRequest): string[] =>
  [...contentOf(request).matchAll(PLACEHOLDER)].map(([, text = ""]) => text);

/** The names of the steps that it links to. */
export const sourcesOf = (request: HttpRequest): string[] =>
  placeholdersIn(request)
    .map(placeholderOf)
    .flatMap((each) => (each?.kind === "link" ? each.step : []));

export function withPlaceholders<T extends HttpRequest>(request: T, change: (text: string) => string): T {
  const changed = contentOf(request).replaceAll(PLACEHOLDER, (_, text: string) => `{{${change(text)}}}`);
  const [path, query, headers, body] = JSON.parse(changed) as [string, object, object, unknown];
  return { ...request, path, query, headers, body: request.body === undefined ? undefined : body };
}

/** Such as `post-notes-id-comments`, with a number if the name is taken. */
export function uniqueName(label: string, taken: Set<string>): string {
  // The name of a GraphQL operation, or else the last two words of the path.
  const words = label
    .replace(/^\w+ \S+ (?=\w)/, "")
    .replace(/ .*?(?=(?:\/[^/{]+(?:\/\{id\})*){2}\/?$)/, " ")
    .replace(/^[A-Z]+(?= )/, (method) => method.toLowerCase());
  const base = words
    .replaceAll(/[^A-Za-z\d]+/g, "-")
    .slice(0, 54)
    .replaceAll(/^-|-$/g, "");
  return numbered(base, taken, /^(?:user|env|find|like|sample)$/);
}
