/**
 * Finds known secret values in a text, however they are encoded. The text is unescaped, so any mix of escapes
 * is found, and the base64 and hexadecimal forms of each value are searched for too. Whitespace is ignored,
 * so line wrapping hides nothing.
 */
import { isCommon, isRandom } from "./secret-names.ts";
import type { Span } from "./secret-patterns.ts";

export interface Occurrence extends Span {
  readonly value: string;
}

interface Piece {
  readonly value: string;
  readonly form: string;
  readonly offset: number;
}

/**
 * Each encoded form of a value is indexed by consecutive pieces of this length. Shorter values are not
 * searched for.
 */
const PIECE_LENGTH = 6;
/**
 * The minimum length from which a fragment of a secret is hidden: one limit for the secret's beginning, and
 * one for any random-looking part.
 */
const PART_LENGTH_MIN = { beginning: 8, random: 16 };
/**
 * Below this length, a match that contains a space is treated as different text: `redis 1` is not `redis1`.
 */
const SPACED_LENGTH_MIN = 12;

const BYTE = String.raw`(?:%(?:25)*|\\+x)`;
const HEX = String.raw`[\da-fA-F]`;
/**
 * Matches ANSI colours, URL and C byte escapes, backslash escapes, HTML and Mermaid entities, SQL quotes, and
 * whitespace or `+`.
 */
const ESCAPE = new RegExp(
  String.raw`\x1b\[[\d;]*m|${BYTE}(?:[0-7]${HEX}|[c-fC-F]${HEX}(?:${BYTE}[89abAB]${HEX})+)|\\+(?:u${HEX}{4}|[nrt])?|` +
    String.raw`&(?:amp;)*(?:amp|lt|gt|quot|apos|#x?${HEX}{1,5});|#\d{2,3};|''|[\s+]+`,
  "g",
);
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

function unescaped(escape: string): string {
  if (/^(?:%|\\+x)/.test(escape)) {
    const bytes = escape.split(/%|\\+x/).slice(1);
    return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => Number.parseInt(byte.slice(-2), 16)));
  }
  if (/^\\+u/.test(escape)) return String.fromCharCode(Number.parseInt(escape.slice(-4), 16));
  const [, entity] = /([#\w]+);$/.exec(escape) ?? [];
  if (entity !== undefined)
    return ENTITIES[entity] ?? String.fromCodePoint(Number(entity.replace("#", "0")) || 32);
  return escape === "''" ? "'" : "";
}

const kept = (escape: string): string => (escape === " " ? "" : unescaped(escape).replace(/^[\s+\\]$/, ""));
const plain = (text: string): string => text.replaceAll(ESCAPE, kept);

/** Maps each character of the unescaped text to its start and end in the original. */
function placesOf(text: string, decode = kept): { readonly starts: number[]; readonly ends: number[] } {
  const [starts, ends]: [number[], number[]] = [[], []];
  let at = 0;
  const copyUntil = (end: number): void => {
    for (; at < end; ends.push(++at)) starts.push(at);
  };
  for (const { 0: escape, index } of text.matchAll(ESCAPE)) {
    copyUntil(index);
    at += escape.length;
    for (let left = decode(escape).length; left > 0; left--) {
      starts.push(index);
      ends.push(at);
    }
  }
  copyUntil(text.length);
  return { starts, ends };
}

/**
 * Decodes an escape but keeps word boundaries: colours and lone backslashes vanish, and whitespace becomes a
 * space.
 */
const spaced = (escape: string): string =>
  escape === " "
    ? escape
    : escape.startsWith("\x1b") || escape.endsWith("\\")
      ? ""
      : unescaped(escape) || " ";

/** The text with its escapes undone. `rangeOf` maps a range of it back to the original. */
export function readableText(text: string): {
  readonly text: string;
  rangeOf(start: number, end: number): [number, number];
} {
  let places: ReturnType<typeof placesOf> | undefined;
  return {
    text: text.replaceAll(ESCAPE, spaced),
    rangeOf(start, end) {
      places ??= placesOf(text, spaced);
      return [places.starts[start] ?? 0, places.ends[end - 1] ?? 0];
    },
  };
}

/** Encodes text without using Node's buffer pool, which simulated programs share. */
const bytesOf = (text: string): Buffer => Buffer.from(new TextEncoder().encode(text).buffer);

function formsOf(value: string): Set<string> {
  // The value may have been found in a URL or in JSON, with escapes. Search for its decoded form too.
  const decoded = value.replaceAll(ESCAPE, (escape) => (/^[%\\]/.test(escape) ? unescaped(escape) : escape));
  const encoded = [...new Set([value, decoded])].flatMap((text) => {
    const hex = bytesOf(text).toString("hex");
    // Inside longer base64 text, the value may start at any of three byte alignments. For each, keep only the
    // characters that do not depend on neighbouring bytes.
    const base64 = [0, 1, 2].map((shift) => {
      const bytes = bytesOf(" ".repeat(shift) + text);
      return bytes.toString("base64").slice(Math.ceil((shift * 4) / 3), Math.floor((bytes.length * 4) / 3));
    });
    const base64url = base64.map((each) => each.replaceAll("+", "-").replaceAll("/", "_"));
    return [hex, hex.toUpperCase(), ...base64, ...base64url];
  });
  return new Set([value, value.replaceAll("\\", "%5C"), ...encoded].map(plain));
}

function hashAt(text: string, at: number): number {
  let hash = 0;
  for (let next = 0; next < PIECE_LENGTH; next++)
    hash = (hash * 131 + text.charCodeAt(at + next)) & 0x3f_ff_ff;
  return hash;
}

export class SecretSearch {
  private readonly pieces = new Map<number, Piece[]>();

  add(value: string): void {
    for (const form of formsOf(value)) {
      for (let offset = 0; offset + PIECE_LENGTH <= form.length; offset += PIECE_LENGTH) {
        const hash = hashAt(form, offset);
        const others = this.pieces.get(hash);
        if (others === undefined) this.pieces.set(hash, [{ value, form, offset }]);
        else others.push({ value, form, offset });
      }
    }
  }

  /** Returns all occurrences of the known values. They may overlap. */
  find(text: string): Occurrence[] {
    if (this.pieces.size === 0 || text.length < PIECE_LENGTH) return [];
    const simple = plain(text);
    // The `%` in `LIKE '%ab12...'` is not an escape, so the raw text is searched too.
    const found = this.findIn(text, text, (start, end) => ({ start, end }));
    if (simple === text) return found;
    let places: ReturnType<typeof placesOf> | undefined;
    return found.concat(
      this.findIn(simple, text, (start, end) => {
        places ??= placesOf(text);
        return { start: places.starts[start] ?? 0, end: places.ends[end - 1] ?? 0 };
      }),
    );
  }

  private findIn(simple: string, text: string, spanOf: (start: number, end: number) => Span): Occurrence[] {
    const found: Occurrence[] = [];
    for (let at = 0; at + PIECE_LENGTH <= simple.length; at++) {
      for (const { value, form, offset } of this.pieces.get(hashAt(simple, at)) ?? []) {
        let [before, length] = [0, 0];
        while (
          before < offset &&
          before < PIECE_LENGTH &&
          form[offset - before - 1] === simple[at - before - 1]
        )
          before++;
        // The match extends at least `PIECE_LENGTH` characters to the left, so it was already found at that
        // earlier position.
        if (before === PIECE_LENGTH) continue;
        while (offset + length < form.length && form[offset + length] === simple[at + length]) length++;
        if (length < PIECE_LENGTH) continue;
        const span = spanOf(at - before, at + length);
        if (isTelling(form, offset - before, offset + length, value, text, span))
          found.push({ ...span, value });
      }
    }
    return found;
  }
}

/** Whether the matched part of an encoded value, from `from` to `to`, is enough to reveal the secret. */
function isTelling(form: string, from: number, to: number, value: string, text: string, span: Span): boolean {
  const part = form.slice(from, to);
  if (part.length < SPACED_LENGTH_MIN && / /.test(text.slice(span.start, span.end)) && !/[ +]/.test(value))
    return /\n/.test(text.slice(span.start, span.end)) && part === form;
  if (part === form || (part.length >= PART_LENGTH_MIN.random && isRandom(part))) return true;
  const after = text.slice(span.end, span.end + 3);
  if (from > 0 || /^\w/.test(after)) return false;
  const isCutInWord = /^[A-Za-z\d]{2}/.test(form.slice(to - 1)) || isRandom(part);
  return (
    /^(?:…|\.\.\.)/.test(after) ||
    (isCutInWord && part.length >= PART_LENGTH_MIN.beginning && !isCommon(part))
  );
}
