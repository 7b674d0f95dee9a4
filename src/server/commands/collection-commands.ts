import {
  type Collection,
  type CollectionType,
  type Field,
  fieldsAt,
  fieldsOf,
  without,
} from "../collection.ts";
import { createGlob, type Matches } from "../glob.ts";
import type { KeyEvent } from "../notification-flags.ts";
import { Failure, type Reply } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommand } from "./key-command.ts";
import { countOf } from "./numbers.ts";
import type { Slot } from "./slot.ts";

/**
 * Creates a read-only command on a hash or set.
 * @param answer computes the reply from the collection and the arguments after the key
 */
export function reader(
  type: CollectionType,
  arity: number,
  answer: (collection: Collection, args: readonly Text[]) => Reply,
): KeyCommand {
  return { arity, kind: "read", plan: (words) => (slot) => answer(slot.collection(type), words.slice(2)) };
}

/** Removes the named fields or members, and returns how many of them existed. */
export function removeFrom(
  slot: Slot,
  type: CollectionType,
  event: KeyEvent,
  names: readonly Text[],
): number {
  const held = slot.collection(type);
  const next = without(held, names);
  if (next.size < held.size) slot.put(event, next);
  if (next.size === 0 && held.size > 0) slot.remove();
  return held.size - next.size;
}

/**
 * HSCAN and SSCAN return everything in one page, as Redis does for small collections, because each page would
 * read it all.
 */
export function scanner(type: CollectionType): KeyCommand {
  return {
    arity: -3,
    kind: "read",
    plan([, , cursor = "", ...options]) {
      if (!/^\d{1,20}$/.test(wordOf(cursor))) throw new Failure("ERR invalid cursor");
      let matches: Matches = () => true;
      let hasValues = type === "hash";
      for (let at = 0; at < options.length; at++) {
        const option = optionOf(options[at] as Text);
        if (option === "NOVALUES" && type === "hash") {
          hasValues = false;
          continue;
        }
        const value = options[++at];
        if (value === undefined) throw syntaxError();
        if (option === "MATCH") matches = createGlob(value);
        else if (option !== "COUNT" || countOf(value) < 1) throw syntaxError();
      }
      return (slot) => {
        const found = fieldsOf(slot.collection(type)).filter(([name]) => matches(name));
        return ["0", hasValues ? found.flat() : found.map(([name]) => name)];
      };
    },
  };
}

/**
 * Limits the size of a sample with repetitions, because a tiny request could otherwise demand a huge reply.
 */
const REPEATS_MAX = 100_000;
const SAMPLE_LENGTH_MAX = 67_108_864;

export function sampleCountOf(text: Text): number {
  const count = countOf(text);
  if (count >= -REPEATS_MAX) return count;
  throw new Failure(`ERR value is out of range, must be at least -${REPEATS_MAX}`);
}

/**
 * Picks up to `count` distinct random entries. A negative count picks exactly `-count` entries, which may
 * repeat. @throws Failure
 */
export function sample(collection: Collection, count: number, random: () => number): readonly Field[] {
  let left = collection.size;
  if (left === 0 || count >= left) return fieldsOf(collection);
  /**
   * A sparse Fisher-Yates shuffle: each index that was drawn maps to the last index that has not been drawn.
   */
  const swapped = new Map<number, number>();
  const places = Array.from({ length: Math.abs(count) }, () => {
    const at = Math.floor(random() * left);
    const place = swapped.get(at) ?? at;
    if (count > 0) swapped.set(at, swapped.get(--left) ?? left);
    return place;
  });
  const fields = fieldsAt(collection, places);
  if (fields.reduce((sum, [name, value]) => sum + name.length + value.length, 0) <= SAMPLE_LENGTH_MAX)
    return fields;
  throw new Failure(`ERR value is out of range, the sample would exceed ${SAMPLE_LENGTH_MAX} bytes`);
}
