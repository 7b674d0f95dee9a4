/**
 * Limits how many third-party calls a recording keeps, so that polling neither fills the memory nor crowds
 * out other calls.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import { leavesOf, parsedJson } from "../../workloads/openapi/json.ts";
import { type SentCall, sentCallOf } from "../../workloads/recorded/providers/sent-values.ts";
import type { RecordedCall } from "./watch-calls.ts";

/**
 * Limits per operation: the `first` calls are always kept, and later ones, up to `max`, only if they show
 * something new.
 */
const CALLS = { first: 50, max: 1000 };
/**
 * A field with more distinct values than this is an id or a timestamp, and does not distinguish kinds of
 * calls.
 */
const VALUES_MAX = 50;
const EXAMPLES_PER_VALUE = 5;

interface Operation {
  keptCount: number;
  /** For each request or response field, how often each value has been seen. */
  readonly traits: Map<string, Map<unknown, number>>;
}

export function decodeRequest({ method, url, headers, body }: RecordedCall): SentCall {
  const { pathname: path, searchParams } = new URL(url);
  const text = Buffer.from(body, "base64").toString();
  return sentCallOf({ method, path, searchParams, headers: Object.fromEntries(headers), text });
}

/**
 * Returns a function that decides whether to keep a recorded call, so that repeats of one operation stay
 * limited.
 */
export function createCallLimit(): (recorded: RecordedCall) => boolean {
  const operations = new Map<string, Operation>();
  return (recorded) => {
    if (!URL.canParse(recorded.url)) return false;
    const call = decodeRequest(recorded);
    const name = `${call.method} ${recorded.url.replace(/\?.*/, "")} ${call.operation ?? ""}`;
    const operation = memoized(operations, name, (): Operation => ({ keptCount: 0, traits: new Map() }));
    if (operation.keptCount >= CALLS.max) return false;
    let isKept = operation.keptCount < CALLS.first;
    for (const [trait, value] of traitsOf(recorded, call)) {
      const counts = memoized(operation.traits, trait, () => new Map<unknown, number>());
      const count = counts.get(value) ?? 0;
      if (counts.size >= VALUES_MAX || count >= EXAMPLES_PER_VALUE) continue;
      counts.set(value, count + 1);
      isKept = true;
    }
    if (isKept) operation.keptCount++;
    return isKept;
  };
}

/**
 * Lists the fields that distinguish calls: top-level request fields may name the operation, and the response
 * shows if a poll hit.
 */
function traitsOf({ status, answer }: RecordedCall, { values }: SentCall): (readonly [string, unknown])[] {
  const text = Buffer.from(answer, "base64").toString();
  const json = parsedJson(text);
  const response = json === undefined ? [["", [...new Set(text.match(/<[\w:]+/g))].join()]] : leavesOf(json);
  return [
    ["status", status],
    ...[...values].filter(([place]) => /^(?:query|sent)\.[^.]+$/.test(place)),
    ...response.map(([field, value]) => [`response.${field}`, value] as const),
  ];
}
