/**
 * What the text of a record says. Mostly it is the value as JSON. A value that was loaded may have more to it: for
 * how long before its end it is stale, or that there is no value, which is worth remembering too. That stands before
 * the JSON as `@milliseconds:`, and no JSON begins so.
 *
 * The time is relative to the end of the record, so that a touch moves both.
 *
 * Tags stand between the two, with the generation of each in which the value was written. To nodes of earlier releases,
 * which know of no tags, it looks like the text of a serializer that they do not have, so they refuse to read it.
 */
import type { CacheRecord } from "../../base/record.ts";

export interface StoredValue {
  /** Null: the loader said that there is none. */
  readonly json: string | null;
  /** For how long before the record expires it is to be loaded anew. */
  readonly staleMs: number;
  readonly tags?: Tags | undefined;
}

/** By tag, its generation when the value was written: see `generations.ts`. */
export type Tags = Readonly<Record<string, string>>;

const MARK = 64; // "@"
const TAGS = "=\u0000tags";
/** JSON has no such character. */
const TAGS_END = "\u0000";

/** True for plain JSON. */
export function isPlain(text: string): boolean {
  return text.charCodeAt(0) !== MARK;
}

/** Whether a record's text is a value, and neither a tombstone nor the word that there is none. */
export function isValue(text: string | null): text is string {
  return text !== null && (isPlain(text) || decodeStored(text).json !== null);
}

/** Whether a get finds nothing, and a load refreshes it. @param remainingMs as the node's `TtlClock` gives it */
export function isStale({ value }: CacheRecord, remainingMs: number): boolean {
  return value !== null && !isPlain(value) && remainingMs <= decodeStored(value).staleMs;
}

export function encodeStored({ json, staleMs, tags }: StoredValue): string {
  if (tags !== undefined) return `@${staleMs}:${TAGS}${JSON.stringify(tags)}${TAGS_END}${json ?? ""}`;
  return json !== null && staleMs === 0 ? json : `@${staleMs}:${json ?? ""}`;
}

export function decodeStored(text: string): StoredValue {
  if (isPlain(text)) return { json: text, staleMs: 0 };
  const end = text.indexOf(":");
  const staleMs = Number(text.slice(1, end));
  const rest = text.slice(end + 1);
  if (!rest.startsWith(TAGS)) return { json: rest === "" ? null : rest, staleMs };
  const tagsEnd = rest.indexOf(TAGS_END, TAGS.length);
  const json = rest.slice(tagsEnd + 1);
  const tags = JSON.parse(rest.slice(TAGS.length, tagsEnd)) as Tags;
  return { json: json === "" ? null : json, staleMs, tags };
}
