/** Bounds the provider calls that a recording keeps, so that polling neither fills the memory nor hides other calls to its URL. */
import { memoized } from "../../../engine/kernel/collections.ts";
import { leavesOf, parsedJson } from "../../workloads/openapi/json.ts";
import { type SentCall, sentCallOf } from "../../workloads/recorded/providers/sent-values.ts";
import type { RecordedCall } from "./watch-calls.ts";

/** For each operation: the first calls are all kept, and later ones only if they show something new. */
const CALLS = { first: 50, max: 1000 };
/** A field with more values is an id or a time, and does not tell kinds of calls apart. */
const VALUES_MAX = 50;
const EXAMPLES_PER_VALUE = 5;

interface Operation {
  keptCount: number;
  /** How often each trait has had each value. */
  readonly traits: Map<string, Map<unknown, number>>;
}

export function decodeRequest({ method, url, headers, body }: RecordedCall): SentCall {
  const { pathname: path, searchParams } = new URL(url);
  const text = Buffer.from(body, "base64").toString();
  return sentCallOf({ method, path, searchParams, headers: Object.fromEntries(headers), text });
}

/** @returns a function that says whether to keep a call */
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

/** Any outer field of a request may name its operation. The response shows when a poll has finally found something. */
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
