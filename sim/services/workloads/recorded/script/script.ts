/**
 * A script is a recording with placeholders for its ids, secrets and personal data. `init` writes it for
 * later replay.
 */
import type { Fields, Id } from "../../openapi/json.ts";
import { numbered } from "../../request-names.ts";
import type { HttpRequest } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";

export interface RecordedStep extends HttpRequest {
  /** The name that placeholders use to refer to this request, such as `post-notes`. */
  readonly name: string;
  /** The account whose cookies and tokens are sent with the request. */
  readonly account: string;
  /** Whether the request is part of the sign-in sequence, which each user sends first. */
  readonly isSignIn: boolean;
  /**
   * Whether the request ends the session. It is sent only in race and partial-failure tests, which can undo
   * it.
   */
  readonly isSignOut?: boolean | undefined;
  /** Whether this is a socket message that must be sent before later messages on the same socket. */
  readonly isSubscription?: boolean;
  /** Whether the request triggers an email that a later request takes a value from. */
  readonly sendsMail?: boolean | undefined;
  /** The recorded status, unless it was 2xx. */
  readonly status?: number | undefined;
  /**
   * The request was rejected in the recording. It is kept only if its replay stores something, such as a
   * failed attempt.
   */
  readonly onlyIfStored?: boolean | undefined;
  /**
   * The keys of the placeholders that must keep their recorded values, because the service treats generated
   * ones differently.
   */
  readonly pinned?: readonly string[];
  /**
   * Fields and values that the response must have. Of the fields whose value is `*`, at least one must be
   * present.
   */
  readonly answer?: Fields | undefined;
  /** The path that the response must redirect to. `*` matches any segment, and `back` matches any path. */
  readonly redirect?: string | undefined;
  readonly recorded?: RecordedValues | undefined;
}

/** The private values that a request's placeholders replaced, in order. Null stands for a token. */
export type RecordedValues = readonly (Id | null)[];

export const isMeantToFail = ({ status = 0 }: RecordedStep): boolean => status >= 400;

export const MAIN_ACCOUNT = "user";
/** The account name for an anonymous user who never signs in. */
export const VISITOR = "visitor";

const MADE_UP = ["text", "word", "email", "phone", "url", "uuid", "token", "password"] as const;

interface Typed {
  /** The type that the value is converted to. */
  readonly as?: "text" | "number" | "encoded" | undefined;
}

/** A reference to a value in the response to an earlier request, such as `{{post-notes.body.id}}`. */
export interface Link extends Typed {
  readonly kind: "link";
  readonly step: string;
  readonly path: readonly [keyof Parts, ...string[]];
}

/** Formats a reference to a response value as placeholder text, without the braces. */
export const linkText = ({ step, path }: Pick<Link, "step" | "path">): string => [step, ...path].join(".");

/**
 * Whether values in this part of a response are addressed by a dotted path. In the other parts, dots belong
 * to the name.
 */
export const isNested = (part: string): part is keyof Parts =>
  /^(?:body|sent|href|option|embedded)$/.test(part);
const isFlat = (part: string): part is keyof Parts =>
  /^(?:header|cookie|location|html|mail|request)$/.test(part);

/**
 * A value whose source the replay must find. In `{{find.note.2=17}}`, 2 identifies the value and 17 is a
 * fallback.
 */
export interface Find extends Typed {
  readonly kind: "find";
  readonly name: string;
  readonly number: string;
  readonly fallback: string | undefined;
}

/** Written as a `Find` placeholder's fallback when the recorded id is private. */
export const RECORDED_ID = "?";

export type Placeholder =
  | Link
  | Find
  /**
   * A generated value: `{{email}}`, `{{text.20}}` for 20 characters, or `{{like.AAA-000}}` for a pattern of
   * letters and digits.
   */
  | (Typed & { readonly kind: "made-up"; readonly form: string })
  /** `{{sample.700}}`: a constant in place of the recorded value. */
  | (Typed & { readonly kind: "sample"; readonly value: string })
  /**
   * An account field: `{{user.email}}` for the sender, or `{{user2.email}}` for an account that the request
   * creates.
   */
  | (Typed & { readonly kind: "user"; readonly field: string; readonly account?: string })
  /** An environment variable, such as `{{env.API_KEY}}`. */
  | (Typed & { readonly kind: "env"; readonly variable: string })
  | (Typed & { readonly kind: "origin" });

export const PLACEHOLDER = /\{\{([a-z][^{}\s]*)\}\}/gi;

/** Parses the text between a placeholder's braces. Returns undefined if it is invalid. */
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

const contentOf = ({ path, query, headers, body }: Partial<HttpRequest>): string =>
  JSON.stringify([path, query, headers, body]);

/** Returns the request's placeholders, without their braces. */
export const placeholdersIn = (request: Partial<HttpRequest>): string[] =>
  [...contentOf(request).matchAll(PLACEHOLDER)].map(([, text = ""]) => text);

/** Returns the names of the earlier requests that this request takes values from. */
export const sourcesOf = (request: Partial<HttpRequest>): string[] =>
  placeholdersIn(request)
    .map(placeholderOf)
    .flatMap((each) => (each?.kind === "link" ? each.step : []));

export function withPlaceholders<T extends HttpRequest>(request: T, change: (text: string) => string): T {
  const changed = contentOf(request).replaceAll(PLACEHOLDER, (_, text: string) => `{{${change(text)}}}`);
  const [path, query, headers, body] = JSON.parse(changed) as [string, object, object, unknown];
  return { ...request, path, query, headers, body: request.body === undefined ? undefined : body };
}

/** Returns a request name such as `post-notes-id-comments`, with a number appended if it is taken. */
export function uniqueName(label: string, taken: Set<string>): string {
  // Use the GraphQL operation name, or else the last two words of the path.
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
