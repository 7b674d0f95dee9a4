/** Fills the slots of a template: with made-up values, and with those of earlier responses. */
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

/** It fits the usual rules for passwords. */
export const MADE_UP_PASSWORD = "vK7!rq2-Zm9x#Tb4";

export interface Filling {
  readonly seed: string | number;
  /** Added to the recorded numbers. */
  readonly offset?: number;
  /** The key of the only slot that gets the offset. */
  readonly offsetField?: string | undefined;
  readonly stepOf: (name: string) => RecordedStep | undefined;
  readonly linked: (link: Link) => Data | undefined;
}

/** Without what only the sender knows: its tokens, its account and the variables. */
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
    // A guessed id stays as it is.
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

/** The recorded numbers of a request by the keys of their slots. The first item of a list stands for the others. */
export function recordedNumbersOf({ slots }: Template): Map<string, Id> {
  const numbers = new Map<string, Id>();
  const paths = new Set<string>();
  for (const { key, place, content, recorded } of slots) {
    // An amount may have become a link because it equals an id or a version by chance.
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

/** An amount in the format of a recorded value: a number, or a text with as many decimal places. */
export const formattedLike = (recorded: Id | undefined, amount: number): Id =>
  typeof recorded === "string" ? amount.toFixed(recorded.split(".")[1]?.length ?? 0) : amount;

/**
 * Where a response has the value of a link. A list may be shorter than it was in the recording.
 *
 * @param shift moves on by so many items in the outermost list that has several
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
