/** BITFIELD: reads and writes integers of any bit width inside a string value. */
import { Failure, type Reply } from "../protocol/reply.ts";
import { bytesOf, optionOf, type Text, textOf, wordOf } from "../text.ts";
import { bitAt, offsetOf, setBit } from "./bits.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommand, KeyCommands } from "./key-command.ts";
import { integerOf } from "./numbers.ts";
import { paddedCopy } from "./string-length.ts";

interface BitField {
  readonly isSigned: boolean;
  readonly bits: number;
  readonly offset: number;
}

/** An OVERFLOW mode: maps a number into the field's range, or returns null to leave the field unchanged. */
type Fit = (value: bigint, field: BitField) => bigint | null;

interface Step {
  readonly field: BitField;
  /** The value to set or add. Absent for a GET step. */
  readonly write?: { readonly value: bigint; readonly isAdded: boolean; readonly fit: Fit };
}

const BITS_MAX = 64;

function fieldOf(type: Text, place: Text): BitField {
  const [, sign, digits] = /^([iu])([1-9]\d?)$/.exec(wordOf(type)) ?? [];
  const bits = Number(digits);
  if (!(bits >= 1 && bits <= (sign === "i" ? BITS_MAX : BITS_MAX - 1))) {
    throw new Failure(
      "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
    );
  }
  // An offset that starts with "#" is counted in fields of this width instead of in bits.
  const isCounted = wordOf(place).startsWith("#");
  const offset = isCounted ? offsetOf(wordOf(place).slice(1), bits) : offsetOf(place);
  return { isSigned: sign === "i", bits, offset };
}

function limitsOf({ isSigned, bits }: BitField): readonly [min: bigint, max: bigint] {
  const count = 1n << BigInt(bits);
  return isSigned ? [-count / 2n, count / 2n - 1n] : [0n, count - 1n];
}

function wrap(value: bigint, { isSigned, bits }: BitField): bigint {
  return isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value);
}

const FITS: Readonly<Record<string, Fit>> = {
  WRAP: wrap,
  SAT(value, field) {
    const [min, max] = limitsOf(field);
    return value < min ? min : value > max ? max : value;
  },
  FAIL(value, field) {
    const [min, max] = limitsOf(field);
    return value < min || value > max ? null : value;
  },
};

function stepsOf([, , ...words]: readonly Text[]): readonly Step[] {
  const steps: Step[] = [];
  let fit: Fit = wrap;
  for (let at = 0; at < words.length;) {
    const name = optionOf(words[at] as Text);
    const [type, place, number] = words.slice(at + 1, at + 4);
    if (name === "OVERFLOW" && type !== undefined) {
      const named = FITS[optionOf(type)];
      if (named === undefined) throw new Failure("ERR Invalid OVERFLOW type specified");
      fit = named;
      at += 2;
    } else if (name === "GET" && type !== undefined && place !== undefined) {
      steps.push({ field: fieldOf(type, place) });
      at += 3;
    } else if (
      (name === "SET" || name === "INCRBY") &&
      type !== undefined &&
      place !== undefined &&
      number !== undefined
    ) {
      const field = fieldOf(type, place);
      const isAdded = name === "INCRBY";
      const given = integerOf(number);
      const value = isAdded || field.isSigned ? given : BigInt.asUintN(BITS_MAX, given);
      steps.push({ field, write: { value, isAdded, fit } });
      at += 4;
    } else throw syntaxError();
  }
  return steps;
}

function read(bytes: Uint8Array, field: BitField): bigint {
  let value = 0n;
  for (let at = 0; at < field.bits; at++) value = value * 2n + BigInt(bitAt(bytes, field.offset + at));
  return wrap(value, field);
}

function store(bytes: Uint8Array, { bits, offset }: BitField, value: bigint): void {
  let left = BigInt.asUintN(bits, value);
  for (let at = bits - 1; at >= 0; at--, left >>= 1n) setBit(bytes, offset + at, Number(left & 1n));
}

function run(bytes: Uint8Array, { field, write }: Step): Reply {
  const held = read(bytes, field);
  if (write === undefined) return held;
  const next = write.fit(write.isAdded ? held + write.value : write.value, field);
  if (next === null) return null;
  store(bytes, field, next);
  return write.isAdded ? next : held;
}

const bitField: KeyCommand = {
  arity: -2,
  kind: "write",
  plan(words) {
    const steps = stepsOf(words);
    const ends = steps
      .filter(({ write }) => write !== undefined)
      .map(({ field }) => field.offset + field.bits);
    const last = ends.reduce((most, end) => Math.max(most, end), 0) - 1;
    return (slot) => {
      const held = bytesOf(slot.text ?? "");
      if (last < 0) return steps.map((step) => run(held, step));
      const bytes = paddedCopy(held, Math.floor(last / 8), 1);
      const replies = steps.map((step) => run(bytes, step));
      slot.put("setbit", textOf(bytes));
      return replies;
    };
  },
};

export const BIT_FIELDS: KeyCommands = {
  BITFIELD: bitField,
  BITFIELD_RO: {
    ...bitField,
    kind: "read",
    plan(words, nowMs, random) {
      if (stepsOf(words).some(({ write }) => write !== undefined)) {
        throw new Failure("ERR BITFIELD_RO only supports the GET subcommand");
      }
      return bitField.plan(words, nowMs, random);
    },
  },
};
