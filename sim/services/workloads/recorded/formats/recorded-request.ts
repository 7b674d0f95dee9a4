/** What all formats of recordings are read into. It holds the real passwords and personal data, so it is never shown. */
import { memoized } from "../../../../engine/kernel/collections.ts";
import type { RawResponse } from "../response-parts.ts";

/** A field of a form. A file has its name in place of its content. */
export type FormField = readonly [name: string, value: string | { readonly $file: string }];

export interface RecordedRequest {
  /** How many runs of `record` came before the one that saw this request. */
  readonly session?: number;
  /** When it was answered, or else sent, in milliseconds since 1970. */
  readonly atMs?: number | undefined;
  readonly method: string;
  /** Absolute. */
  readonly url: string;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The text, or else the fields of a form. */
  readonly body?: string | readonly FormField[] | undefined;
  readonly response?: RawResponse | undefined;
  /** What the browser took it for, such as `xhr` or `image`. */
  readonly resourceType?: string | undefined;
  /** Of a WebSocket, how many messages the client has sent. */
  readonly messageCount?: number;
}

const UNKNOWN_FIRST = 987_650_000_000_000;
const UNKNOWN_COUNT_MAX = 1e6;

/** Gives each variable that has no value a number of its own, which is valid in a URL, and in JSON with or without quotes. */
export function createUnknowns(): (variable: string) => string {
  const numbers = new Map<string, string>();
  return (variable) => memoized(numbers, variable, () => String(UNKNOWN_FIRST + numbers.size));
}

export const isUnknown = (value: unknown): boolean =>
  Number(value) >= UNKNOWN_FIRST && Number(value) < UNKNOWN_FIRST + UNKNOWN_COUNT_MAX;

/** Whether one of them stands anywhere in the text. */
export const hasUnknown = (text: string): boolean => /987650000\d{6}/.test(text);

/** Completes an address that has no scheme, or that has a variable for its host or port. Undefined if it is none. */
export function absoluteUrl(address: string): string | undefined {
  const [, scheme = "http", host = "", rest = ""] =
    /^(?:(\w+):\/\/)?([^/?#]*)(.*)$/s.exec(address.trim()) ?? [];
  const isKnown = host !== "" && !(host.match(/\d+/g) ?? []).some(isUnknown);
  const url = `${isKnown && !isUnknown(scheme) ? scheme : "http"}://${isKnown ? host : "localhost"}${rest}`;
  return URL.canParse(url) ? url : undefined;
}

export const basicAuthorization = (userAndPassword: string): string =>
  `Basic ${Buffer.from(userAndPassword).toString("base64")}`;
