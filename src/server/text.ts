/**
 * A byte string exchanged with clients. Valid UTF-8 is represented as a string, and anything else as a
 * `Uint8Array`. Each text thus has exactly one representation, and a program that embeds the cache reads a
 * client's text as a string.
 *
 * Cache keys must be strings. In a client's key that is not valid UTF-8, each invalid byte is escaped as a
 * Unicode private-use character, so every client key maps to a distinct cache key and can be restored byte
 * for byte.
 */
import { isAscii, isUtf8 } from "node:buffer";

export type Text = string | Uint8Array;

/** An escaped byte is represented by this code point (private use, plane 16) plus the byte's value. */
const BYTE_MARK = 0x10_fe_00;
/** Represents the empty key, which the cache does not allow. */
const EMPTY = String.fromCodePoint(0x10_fd_00);
/**
 * Matches what must be escaped: the escape characters themselves, and a leading NUL, which is reserved for
 * namespaces.
 */
const MARKED = /^\0|[\u{10fd00}\u{10fe00}-\u{10feff}]/u;
const MARK = /[\u{10fe00}-\u{10feff}]/u;

export function textOf(bytes: Uint8Array): Text {
  const buffer = bufferOf(bytes);
  if (isAscii(buffer)) return buffer.toString("latin1");
  return isUtf8(buffer) ? buffer.toString() : new Uint8Array(bytes);
}

export function bytesOf(text: Text): Buffer {
  return typeof text === "string" ? Buffer.from(text) : bufferOf(text);
}

/** Returns a Buffer view of the same memory, without copying. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Converts a text to a string for parsing keywords and numbers. Invalid UTF-8 is decoded as Latin-1, and
 * never matches either.
 */
export function wordOf(text: Text): string {
  return typeof text === "string" ? text : bufferOf(text).toString("latin1");
}

export function optionOf(text: Text): string {
  return wordOf(text).toUpperCase();
}

/** Encodes a client's key as a cache key. */
export function keyOf(text: Text): string {
  if (typeof text === "string") {
    if (text === "") return EMPTY;
    if (!mayBeMarked(text) || !MARKED.test(text)) return text;
  }
  return markedKey(bytesOf(text));
}

export function clientKeyOf(key: string): Text {
  if (key === EMPTY) return "";
  if (!mayBeMarked(key) || !MARK.test(key)) return key;
  const parts = Array.from(key, (character) => {
    const byte = (character.codePointAt(0) as number) - BYTE_MARK;
    return byte >= 0 && byte <= 0xff ? Buffer.of(byte) : Buffer.from(character);
  });
  return textOf(Buffer.concat(parts));
}

/**
 * A cheap test before `MARKED`: every escape character starts with the high surrogate U+DBFF, and the other
 * case is a leading NUL.
 */
function mayBeMarked(text: string): boolean {
  return text.charCodeAt(0) === 0 || text.includes("\u{dbff}");
}

function markedKey(bytes: Buffer): string {
  let key = "";
  for (let at = 0; at < bytes.length;) {
    const size = characterSize(bytes, at);
    const character = size === 0 ? "" : bytes.toString("utf8", at, at + size);
    const mustBeMarked = size === 0 || (at === 0 ? MARKED.test(character) : MARKED.test(`.${character}`));
    if (mustBeMarked) key += String.fromCodePoint(BYTE_MARK + (bytes[at] as number));
    else key += character;
    at += mustBeMarked ? 1 : size;
  }
  return key;
}

/** Returns the length of the UTF-8 character at this offset, or 0 if the bytes there are invalid. */
function characterSize(bytes: Buffer, at: number): number {
  const first = bytes[at] as number;
  const size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  return isUtf8(bytes.subarray(at, at + size)) ? size : 0;
}
