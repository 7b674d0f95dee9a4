/** Values in MySQL's text and binary encodings. */
import { Fields } from "../../../engine/wire/input.ts";
import { bytesOf, cellOf, type Column } from "./wire.ts";
import { bytesText } from "../../wire/values.ts";
import { numberOrText, type SqlValue } from "../sql/describe-sql.ts";

export type ValueType = Omit<Column, "name">;

const INTEGER_BYTES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const TYPE = { float: 4, double: 5, null: 6, timestamp: 7, date: 10, time: 11, dateTime: 12 };

export const hasBit = (bits: Buffer, at: number): boolean => (((bits[at >> 3] ?? 0) >> (at & 7)) & 1) === 1;

export function textRow(fields: Fields, columns: readonly ValueType[]): SqlValue[] {
  return columns.map(({ type }) => {
    const cell = cellOf(fields);
    return cell && (type in INTEGER_BYTES ? numberOrText(bytesText(cell)) : bytesText(cell));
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
  if (![TYPE.timestamp, TYPE.date, TYPE.time, TYPE.dateTime].includes(type))
    return bytesText(bytesOf(fields));
  // MySQL omits trailing date and time parts that are zero, so pad the value.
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
