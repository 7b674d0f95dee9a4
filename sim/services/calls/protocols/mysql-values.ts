/** Values in MySQL's text and binary encodings. */
import { Fields } from "../input.ts";
import { bytesText } from "../values.ts";
import { numberOrText, type SqlValue } from "./sql.ts";

export interface ValueType {
  readonly type: number;
  readonly isUnsigned: boolean;
}

const INTEGER_BYTES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const TYPE = { float: 4, double: 5, null: 6, timestamp: 7, date: 10, time: 11, dateTime: 12 };
const NULL = 0xfb;

/** A length-encoded integer. */
export function countOf(fields: Fields): number {
  const first = fields.byte();
  if (first === 0xfc) return fields.take(2).readUInt16LE();
  if (first === 0xfd) return fields.take(3).readUIntLE(0, 3);
  return first === 0xfe ? Number(fields.take(8).readBigUInt64LE()) : first;
}

export const stringOf = (fields: Fields): string => bytesText(fields.take(countOf(fields)));

export const hasBit = (bits: Buffer, at: number): boolean => (((bits[at >> 3] ?? 0) >> (at & 7)) & 1) === 1;

export function textRow(fields: Fields, columns: readonly ValueType[]): SqlValue[] {
  return columns.map(({ type }) => {
    if (fields.rest[0] !== NULL)
      return type in INTEGER_BYTES ? numberOrText(stringOf(fields)) : stringOf(fields);
    fields.take(1);
    return null;
  });
}

export function binaryRow(fields: Fields, columns: readonly ValueType[]): SqlValue[] {
  fields.take(1);
  const nulls = fields.take((columns.length + 9) >> 3);
  return columns.map((column, at) => (hasBit(nulls, at + 2) ? null : binaryValue(fields, column)));
}

export function binaryValue(fields: Fields, { type, isUnsigned }: ValueType): SqlValue {
  const size = INTEGER_BYTES[type];
  if (size !== undefined) {
    const bits = Buffer.concat([fields.take(size)], 8).readBigUInt64LE();
    return numberOrText(String(isUnsigned ? bits : BigInt.asIntN(8 * size, bits)));
  }
  if (type === TYPE.float) return fields.take(4).readFloatLE();
  if (type === TYPE.double) return fields.take(8).readDoubleLE();
  if (type === TYPE.null) return null;
  if (![TYPE.timestamp, TYPE.date, TYPE.time, TYPE.dateTime].includes(type)) return stringOf(fields);
  // Trailing parts that are zero are left out.
  const parts = new Fields(Buffer.concat([fields.take(fields.byte())], 12));
  const two = (more = 0): string => String(more + parts.byte()).padStart(2, "0");
  const upToHour =
    type === TYPE.time
      ? `${parts.byte() === 1 ? "-" : ""}${two(24 * parts.take(4).readUInt32LE())}`
      : `${parts.take(2).readUInt16LE()}-${two()}-${two()} ${two()}`;
  return `${upToHour}:${two()}:${two()}.${String(parts.take(4).readUInt32LE()).padStart(6, "0")}`.replace(
    ".000000",
    "",
  );
}
