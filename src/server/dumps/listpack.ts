/**
 * The compact forms in which Redis 7 dumps small hashes and sets. Both readers throw a RangeError for
 * malformed bytes.
 */
import { type Text, textOf } from "../text.ts";

const HEADER_BYTES = 6;
const END = 0xff;
const LONG_TEXT = 0xf0;
const INTEGER_BYTES: Readonly<Record<number, number>> = { 0xf1: 2, 0xf2: 3, 0xf3: 4, 0xf4: 8 };
/**
 * Each entry is followed by its own length. That length field grows by one byte at each of these entry sizes.
 */
const BACK_LENGTH_STEPS = [0, 128, 16_383, 2_097_151, 268_435_455];

function integerAt(bytes: Buffer, at: number, size: number): string {
  return String(size === 8 ? bytes.readBigInt64LE(at) : bytes.readIntLE(at, size));
}

function entryAt(bytes: Buffer, at: number): readonly [text: Text, size: number] {
  const first = bytes.readUInt8(at);
  const text = (head: number, length: number) =>
    [textOf(bytes.subarray(at + head, at + head + length)), head + length] as const;
  if (first < 0x80) return [String(first), 1];
  if (first < 0xc0) return text(1, first & 0x3f);
  // A signed 13-bit integer.
  if (first < 0xe0) return [String((bytes.readUInt16BE(at) << 19) >> 19), 2];
  if (first < LONG_TEXT) return text(2, bytes.readUInt16BE(at) & 0xfff);
  if (first === LONG_TEXT) return text(5, bytes.readUInt32LE(at + 1));
  const size = INTEGER_BYTES[first];
  if (size === undefined) throw new RangeError("the listpack has an unknown entry");
  return [integerAt(bytes, at + 1, size), 1 + size];
}

export function readListpack(bytes: Buffer): Text[] {
  const texts: Text[] = [];
  let at = HEADER_BYTES;
  while (bytes.readUInt8(at) !== END) {
    const [text, size] = entryAt(bytes, at);
    texts.push(text);
    at += size + BACK_LENGTH_STEPS.filter((step) => size >= step).length;
  }
  if (at + 1 !== bytes.length || bytes.readUInt32LE() !== bytes.length)
    throw new RangeError("the listpack has a wrong length");
  return texts;
}

export function readIntset(bytes: Buffer): Text[] {
  const [size, length] = [bytes.readUInt32LE(0), bytes.readUInt32LE(4)];
  if (![2, 4, 8].includes(size) || bytes.length !== 8 + size * length)
    throw new RangeError("the intset has a wrong length");
  return Array.from({ length }, (_, place) => integerAt(bytes, 8 + place * size, size));
}
