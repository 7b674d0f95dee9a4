/** Commands on the individual bits of a value. Bit 0 is the most significant bit of the first byte. */
import { Failure } from "../protocol/reply.ts";
import { bytesOf, optionOf, type Text, textOf, wordOf } from "../text.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommands } from "./key-command.ts";
import { countOf } from "./numbers.ts";
import { paddedCopy } from "./string-length.ts";

/** The number of bits in the largest value that Redis allows (512 MiB). */
const BITS_MAX = 4_294_967_296;

/**
 * Parses a bit offset.
 * @param unit the number of bits by which the parsed number is multiplied
 */
export function offsetOf(text: Text, unit = 1): number {
  const offset = /^(?:0|[1-9]\d{0,9})$/.test(wordOf(text)) ? Number(wordOf(text)) * unit : BITS_MAX;
  if (offset < BITS_MAX) return offset;
  throw new Failure("ERR bit offset is not an integer or out of range");
}

export function bitAt(bytes: Uint8Array, offset: number): number {
  return ((bytes[Math.floor(offset / 8)] ?? 0) >> (7 - (offset & 7))) & 1;
}

export function setBit(bytes: Uint8Array, offset: number, bit: number): void {
  const byte = offset >>> 3;
  const mask = 1 << (7 - (offset & 7));
  bytes[byte] = bit === 1 ? (bytes[byte] as number) | mask : (bytes[byte] as number) & ~mask;
}

/**
 * Resolves a BYTE or BIT range, whose negative indexes count from the end, to its first bit and exclusive end
 * bit.
 */
type Range = (bytes: Uint8Array) => readonly [first: number, end: number];

function rangeOf([from = "0", to = "-1", unit = "BYTE"]: readonly Text[]): Range {
  const [first, last] = [countOf(from), countOf(to)];
  const isInBits = optionOf(unit) === "BIT";
  if (!isInBits && optionOf(unit) !== "BYTE") throw syntaxError();
  const size = isInBits ? 1 : 8;
  return (bytes) => {
    const count = (bytes.length * 8) / size;
    const at = (place: number): number => (place < 0 ? Math.max(0, count + place) : place);
    return [at(first) * size, Math.min(count, at(last) + 1) * size];
  };
}

/** Returns the offset of the first bit in the range that equals `bit`, or -1. */
function find(bytes: Uint8Array, bit: number, first: number, end: number): number {
  const skipped = bit === 1 ? 0 : 0xff;
  for (let at = first; at < end; at++) {
    if ((at & 7) === 0 && at + 8 <= end && bytes[at >>> 3] === skipped) at += 7;
    else if (bitAt(bytes, at) === bit) return at;
  }
  return -1;
}

function count(bytes: Uint8Array, first: number, end: number): number {
  let ones = 0;
  for (let at = first; at < end;) {
    if ((at & 7) === 0 && at + 8 <= end) {
      for (let byte = bytes[at >>> 3] ?? 0; byte > 0; byte &= byte - 1) ones++;
      at += 8;
    } else ones += bitAt(bytes, at++);
  }
  return ones;
}

export const BITS: KeyCommands = {
  GETBIT: {
    arity: 3,
    kind: "read",
    plan([, , place = ""]) {
      const offset = offsetOf(place);
      return ({ text }) => bitAt(bytesOf(text ?? ""), offset);
    },
  },
  SETBIT: {
    arity: 4,
    kind: "write",
    plan([, , place = "", value = ""]) {
      const offset = offsetOf(place);
      const bit = wordOf(value);
      if (bit !== "0" && bit !== "1") throw new Failure("ERR bit is not an integer or out of range");
      return (slot) => {
        const held = bytesOf(slot.text ?? "");
        const next = paddedCopy(held, offset >>> 3, 1);
        setBit(next, offset, Number(bit));
        slot.put("setbit", textOf(next));
        return bitAt(held, offset);
      };
    },
  },
  BITCOUNT: {
    arity: -2,
    kind: "read",
    plan([, , ...range]) {
      if (range.length === 1 || range.length > 3) throw syntaxError();
      const placesOf = rangeOf(range);
      const [from, to] = range.slice(0, 2).map(countOf);
      const isEmpty = from !== undefined && to !== undefined && from < 0 && to < 0 && from > to;
      return ({ text }) => {
        if (isEmpty) return 0;
        const bytes = bytesOf(text ?? "");
        return count(bytes, ...placesOf(bytes));
      };
    },
  },
  BITPOS: {
    arity: -3,
    kind: "read",
    plan([, , value = "", ...range]) {
      const bit = countOf(value);
      if (bit !== 0 && bit !== 1) throw new Failure("ERR The bit argument must be 1 or 0.");
      if (range.length > 3) throw syntaxError();
      const placesOf = rangeOf(range);
      return ({ text }) => {
        if (text === null) return bit === 0 ? 0 : -1;
        const bytes = bytesOf(text);
        const [first, end] = placesOf(bytes);
        const found = find(bytes, bit, first, end);
        // As in Redis, if no end is given, the value is treated as if it were followed by zeros.
        return found < 0 && bit === 0 && range.length < 2 && first < end ? bytes.length * 8 : found;
      };
    },
  },
};
