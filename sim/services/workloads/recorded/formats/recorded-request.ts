/**
 * The common form that all recording formats are parsed into. It holds real passwords and personal data, so
 * it is never printed.
 */
import { memoized } from "../../../../engine/kernel/collections.ts";
import type { RawResponse } from "../response-parts.ts";

/** A form field. A file upload holds the file's name instead of its content. */
export type FormField = readonly [name: string, value: string | { readonly $file: string }];

export interface RecordedRequest {
  /** The zero-based number of the recording session that captured this request. */
  readonly session?: number;
  /** When the response arrived (or, failing that, when the request was sent), in milliseconds since 1970. */
  readonly atMs?: number | undefined;
  readonly method: string;
  readonly url: string;
  /** Header names are lower-case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body as text, or as form fields. */
  readonly body?: string | readonly FormField[] | undefined;
  readonly response?: RawResponse | undefined;
  /** The browser's classification of the request, such as `xhr` or `image`. */
  readonly resourceType?: string | undefined;
  /** The number of messages that the client sent, if this is a WebSocket. */
  readonly messageCount?: number;
}

const UNKNOWN_FIRST = 987_650_000_000_000;
const UNKNOWN_COUNT_MAX = 1e6;

/**
 * Assigns each unset variable a unique placeholder number. A number is valid in a URL, and in JSON with or
 * without quotes.
 */
export function createUnknowns(): (variable: string) => string {
  const numbers = new Map<string, string>();
  return (variable) => memoized(numbers, variable, () => String(UNKNOWN_FIRST + numbers.size));
}

export const isUnknown = (value: unknown): boolean =>
  Number(value) >= UNKNOWN_FIRST && Number(value) < UNKNOWN_FIRST + UNKNOWN_COUNT_MAX;

/** Whether the text contains a placeholder number from `createUnknowns`. */
export const hasUnknown = (text: string): boolean => /987650000\d{6}/.test(text);

/**
 * Completes a URL that lacks a scheme, or has an unset variable as its host or port. Returns undefined if it
 * is invalid.
 */
export function absoluteUrl(address: string): string | undefined {
  const [, scheme = "http", host = "", rest = ""] =
    /^(?:(\w+):\/\/)?([^/?#]*)(.*)$/s.exec(address.trim()) ?? [];
  const isKnown = host !== "" && !(host.match(/\d+/g) ?? []).some(isUnknown);
  const url = `${isKnown && !isUnknown(scheme) ? scheme : "http"}://${isKnown ? host : "localhost"}${rest}`;
  return URL.canParse(url) ? url : undefined;
}

export const basicAuthorization = (userAndPassword: string): string =>
  `Basic ${Buffer.from(userAndPassword).toString("base64")}`;
