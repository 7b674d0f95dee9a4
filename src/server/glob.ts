/**
 * Tests a text against a Redis glob pattern, byte by byte. `*` matches any bytes, `?` one byte, and `[a-z]`
 * or `[^a]` one byte of a class. A backslash escapes the next character. The running time is at most the
 * product of the two lengths.
 */
import { bytesOf, type Text } from "./text.ts";

export type Matches = (text: Text) => boolean;

/** One element of a compiled pattern: a test for one byte, or null for `*`. */
type PatternElement = ((byte: number) => boolean) | null;

export function createGlob(pattern: Text): Matches {
  // Compile lazily: a compiled pattern is much larger than its text, and plain channel subscriptions never
  // use it.
  let places: readonly PatternElement[] | undefined;
  return (text) => isLike((places ??= placesOf(bytesOf(pattern))), bytesOf(text));
}

function isLike(places: readonly PatternElement[], bytes: Buffer): boolean {
  let place = 0;
  let at = 0;
  /** The positions to backtrack to if the pattern after the last `*` fails to match. */
  let starPlace = -1;
  let starAt = 0;
  while (at < bytes.length) {
    const takes = places[place];
    if (takes === null) {
      starPlace = ++place;
      starAt = at;
    } else if (takes?.(bytes[at] as number) === true) {
      place++;
      at++;
    } else if (starPlace >= 0) {
      place = starPlace;
      at = ++starAt;
    } else return false;
  }
  return places.slice(place).every((takes) => takes === null);
}

function placesOf(pattern: Buffer): PatternElement[] {
  const places: PatternElement[] = [];
  for (let at = 0; at < pattern.length; at++) {
    const character = String.fromCharCode(pattern[at] as number);
    if (character === "*") {
      if (places.at(-1) !== null || places.length === 0) places.push(null);
    } else if (character === "?") places.push(() => true);
    else if (character === "[") {
      const [takes, end] = classAt(pattern, at + 1);
      places.push(takes);
      at = end;
    } else {
      if (character === "\\" && at + 1 < pattern.length) at++;
      const expected = pattern[at];
      places.push((byte) => byte === expected);
    }
  }
  return places;
}

const CARET = 94;
const CLOSING = 93;
const BACKSLASH = 92;
const DASH = 45;

/**
 * Parses a character class such as `[a-z]`. Returns its test function and the offset of its closing bracket.
 */
function classAt(pattern: Buffer, start: number): [takes: (byte: number) => boolean, end: number] {
  const isNegated = pattern[start] === CARET;
  const ranges: [low: number, high: number][] = [];
  let at = isNegated ? start + 1 : start;
  for (; at < pattern.length && pattern[at] !== CLOSING; at++) {
    if (pattern[at] === BACKSLASH && at + 1 < pattern.length) at++;
    const first = pattern[at] as number;
    const isRange = pattern[at + 1] === DASH && at + 2 < pattern.length && pattern[at + 2] !== CLOSING;
    const last = isRange ? (pattern[at + 2] as number) : first;
    if (isRange) at += 2;
    ranges.push([Math.min(first, last), Math.max(first, last)]);
  }
  const isIn = (byte: number): boolean => ranges.some(([low, high]) => byte >= low && byte <= high);
  return [(byte) => isIn(byte) !== isNegated, at];
}
