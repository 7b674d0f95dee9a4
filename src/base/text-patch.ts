/**
 * Diffs two long strings, so that a small change to a long value can be sent and logged as a patch.
 *
 * Strings are compared slice by slice and searched with `indexOf`, which V8 does natively. A character loop
 * is ten times slower.
 */
import { LOG_KEY } from "./key-names.ts";

/** Values of at least so many characters are sent and logged as patches. */
export const LONG_VALUE = 16_384;
const LONG_ENTRY = 8 * LONG_VALUE;

/** The parts of the new text in order. Each is literal text or a range of the base. */
export type Patch = readonly (string | readonly [from: number, length: number])[];

/**
 * After a difference, the texts count as matching again once this many characters agree. V8 finds patterns of
 * this length in linear time.
 */
const ANCHOR = 250;
/** The approximate length of a range as JSON. */
const RANGE_CHARACTERS = 20;
const BLOCK_MIN = 16;
const BLOCK_MAX = 262_144;
const PIECES_MAX = 512;

export function isLong(value: string | null): value is string {
  return value !== null && value.length >= LONG_VALUE;
}

/**
 * Whether a value is long enough to send as a patch. Entries of the replicated log (`LOG_KEY`) have a higher
 * threshold, because an entry resembles the previous one only if both contain a long value.
 */
export function isWorthPatching(key: string, value: string | null): value is string {
  return isLong(value) && (key !== LOG_KEY || value.length >= LONG_ENTRY);
}

/** Faster than `===` for texts that are equal and not the same object. */
export function isSameText(one: string, other: string): boolean {
  return one.length === other.length && commonAfter(one, 0, other, 0, one.length) === one.length;
}

/** Returns a patch from `base` to `text`, or null if its JSON would be longer than a quarter of the text. */
export function patchBetween(base: string, text: string): Patch | null {
  const charactersMax = text.length / 4;
  const patch: Patch[number][] = [];
  let characters = 0;
  function add(own: string, from: number, length: number): void {
    if (own !== "") patch.push(own);
    if (length > 0) patch.push([from, length]);
    characters += own.length + RANGE_CHARACTERS;
  }

  const shorter = Math.min(base.length, text.length);
  const head = commonAfter(base, 0, text, 0, shorter);
  const tail = commonBefore(base, base.length, text, text.length, shorter - head);
  const end = text.length - tail;
  add("", 0, head);
  let [from, at] = [head, head];
  while (characters <= charactersMax) {
    const match = nextMatch(base, from, text, at, end);
    if (match === null) break;
    const before = commonBefore(base, match.from, text, match.at, Math.min(match.from, match.at - at));
    const after = commonAfter(base, match.from, text, match.at, end - match.at);
    add(text.slice(at, match.at - before), match.from - before, before + after);
    [from, at] = [match.from + after, match.at + after];
  }
  add(text.slice(at, end), base.length - tail, tail);
  return characters <= charactersMax && JSON.stringify(patch).length <= charactersMax ? patch : null;
}

/**
 * Applies the patches in order, with few intermediate copies. Returns null if a patch does not fit its base.
 */
export function patched(base: string, patches: readonly Patch[]): string | null {
  let pieces = [base];
  for (const patch of patches) {
    const next: string[] = [];
    for (const part of patch) {
      if (typeof part === "string") next.push(part);
      else if (!copyRange(pieces, part, next)) return null;
    }
    pieces = next.length > PIECES_MAX ? [next.join("")] : next;
  }
  return pieces.join("");
}

export function isPatch(value: unknown): value is Patch {
  const isRange = (part: unknown): boolean =>
    Array.isArray(part) && part.length === 2 && part.every((each) => Number.isSafeInteger(each) && each >= 0);
  return Array.isArray(value) && value.every((part) => typeof part === "string" || isRange(part));
}

/** Appends a range of the concatenated pieces to `into`. Returns false if the range extends beyond them. */
function copyRange(
  pieces: readonly string[],
  [from, length]: readonly [number, number],
  into: string[],
): boolean {
  let start = 0;
  for (const piece of pieces) {
    if (start + piece.length > from) into.push(piece.slice(Math.max(0, from - start), from + length - start));
    start += piece.length;
    if (start >= from + length) return true;
  }
  return false;
}

/**
 * Finds the next stretch of `text`, from `at` on, that also occurs in the base near `from`. The search window
 * widens as it goes.
 */
function nextMatch(
  base: string,
  from: number,
  text: string,
  at: number,
  end: number,
): { readonly from: number; readonly at: number } | null {
  // Search the base for pieces of the new text, at growing offsets. The first piece starts before the
  // mismatch, so that in repetitive text it can correct an earlier match with the wrong repetition.
  for (
    let skip = -Math.min(at, ANCHOR / 2);
    at + skip + ANCHOR <= end;
    skip = Math.max(BLOCK_MIN, 4 * skip)
  ) {
    const anchor = text.slice(at + skip, at + skip + ANCHOR);
    const reach = 16 * ANCHOR + 8 * Math.max(0, skip);
    for (const start of [from, Math.max(0, from - reach)]) {
      const found = base.slice(start, start + reach + ANCHOR).indexOf(anchor);
      if (found >= 0) return { from: start + found - Math.min(0, skip), at: at + Math.max(0, skip) };
    }
  }
  return null;
}

function commonAfter(one: string, i: number, other: string, j: number, max: number): number {
  return commonLength(
    Math.min(max, one.length - i),
    (done, block) => one.slice(i + done, i + done + block) === other.slice(j + done, j + done + block),
  );
}

function commonBefore(one: string, i: number, other: string, j: number, max: number): number {
  return commonLength(
    max,
    (done, block) => one.slice(i - done - block, i - done) === other.slice(j - done - block, j - done),
  );
}

/**
 * Returns the length of the matching run. The compared blocks double while they match, and then halve to find
 * the mismatch.
 */
function commonLength(max: number, matches: (done: number, block: number) => boolean): number {
  let done = 0;
  let block = BLOCK_MIN;
  while (done + block <= max && matches(done, block)) {
    done += block;
    block = Math.min(2 * block, BLOCK_MAX);
  }
  for (block /= 2; block >= 1; block /= 2) if (done + block <= max && matches(done, block)) done += block;
  return done;
}
