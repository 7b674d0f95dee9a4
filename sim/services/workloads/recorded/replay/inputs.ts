/**
 * Fills the variable fields of a request template with generated values and with values from earlier
 * responses.
 */
import type { Data } from "../../../../engine/contract/history.ts";
import { type Id, isId } from "../../openapi/json.ts";
import { madeUp } from "../made-up.ts";
import type { Parts } from "../response-parts.ts";
import type { Link, RecordedStep } from "../script/script.ts";
import {
  type Input,
  isNamedLikeId,
  isNumeric,
  isToken,
  mayVary,
  sampleValue,
  type Slot,
  type Template,
} from "./template.ts";

/** A password that satisfies common complexity rules. */
export const MADE_UP_PASSWORD = "vK7!rq2-Zm9x#Tb4";

export interface Filling {
  readonly seed: string | number;
  /** An amount to add to the request's recorded numbers. */
  readonly offset?: number;
  /** If set, `offset` is added only to the field with this key. */
  readonly offsetField?: string | undefined;
  readonly stepOf: (name: string) => RecordedStep | undefined;
  readonly linked: (link: Link) => Data | undefined;
}

/**
 * Builds an operation's input. Omits tokens, account details and environment variables, which the sender
 * fills in.
 */
export function inputOf(
  { slots, kind, variesKeys, isRead }: Template,
  { seed, offset = 0, offsetField, stepOf, linked }: Filling,
): Input {
  function valueOf(slot: Slot): Data | undefined {
    const { content, key, place } = slot;
    const own = `${kind} ${key} ${seed}`;
    if (content.kind === "link")
      return isToken(slot, stepOf(content.step)) ? undefined : (linked(content) ?? null);
    if (content.kind === "made-up")
      return content.form === "password" ? undefined : madeUp(content.form, own);
    if (content.kind !== "literal" && content.kind !== "sample") return undefined;
    const value = content.kind === "sample" ? sampleValue(content) : content.value;
    if (key === offsetField) return formattedLike(value, Number(value) + offset);
    // Guessed ids, and sample values that must not vary, are sent unchanged.
    if (content.kind === "sample" ? isRead || !mayVary(value, place) : content.isGuess === true) return value;
    if (typeof value === "number")
      return offsetField !== undefined || isNamedLikeId(place.name) ? value : value + offset;
    return variesKeys === true && !isNumeric(value)
      ? value + madeUp(/[a-z]/.test(value) ? "like.aaaa" : "like.AAAA", own)
      : value;
  }
  return Object.fromEntries(
    slots.flatMap((slot) => (valueOf(slot) === undefined ? [] : [[slot.key, valueOf(slot) as Data]])),
  );
}

/** Returns a request's recorded numbers by field key. Only the first item of each array is included. */
export function recordedNumbersOf({ slots }: Template): Map<string, Id> {
  const numbers = new Map<string, Id>();
  const paths = new Set<string>();
  for (const { key, place, content, recorded } of slots) {
    // Include numbers that seem to come from responses, since an amount may equal an id or a version by
    // coincidence.
    const linked = content.kind === "link" && place.part === "body" ? recorded : undefined;
    const value =
      content.kind === "sample" ? sampleValue(content) : "value" in content ? content.value : linked;
    const path = [place.part, ...place.path.filter((name) => !isNumeric(name))].join();
    if (value === undefined || !isNumeric(value) || place.part === "headers" || paths.has(path)) continue;
    paths.add(path);
    numbers.set(key, value);
  }
  return numbers;
}

/**
 * Formats an amount like a recorded value: as a number, or as a string with the same number of decimal
 * places.
 */
export const formattedLike = (recorded: Id | undefined, amount: number): Id =>
  typeof recorded === "string" ? amount.toFixed(recorded.split(".")[1]?.length ?? 0) : amount;

/**
 * Finds a link's value in a response. Array indexes wrap around, since an array may be shorter than in the
 * recording.
 *
 * @param shift is added to the index in the outermost array that has more than one item
 */
export function locate(
  parts: Parts,
  { path }: Link,
  shift = 0,
): { path: string[]; value: Id | boolean } | undefined {
  const found: string[] = [];
  let [value, left]: [unknown, number] = [parts, shift];
  for (const name of path) {
    const length = Array.isArray(value) ? value.length : 0;
    const key = length > 0 ? String((Number(name) + left) % length) : name;
    if (length > 1) left = 0;
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, key)) return undefined;
    value = Reflect.get(value, key);
    found.push(key);
  }
  return isId(value) || typeof value === "boolean" ? { path: found, value } : undefined;
}
