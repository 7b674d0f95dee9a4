/** Parses MySQL and MariaDB protocol packets. */
import { Fields, type Input, type Reading } from "../../../engine/wire/input.ts";

export const HEADER_BYTES = 4;
/** A payload of this size continues in the next packet. */
export const PAYLOAD_BYTES_MAX = 0xff_ffff;
/** The first byte of a response payload, which gives its type. */
export const [OK, EOF, ERROR] = [0, 0xfe, 0xff];
const NULL = 0xfb;

export interface Column {
  readonly name: string;
  readonly type: number;
  readonly isUnsigned: boolean;
}

export function* readPayload(input: Input): Reading<Buffer> {
  const payload = yield* input.take((yield* input.take(HEADER_BYTES)).readUIntLE(0, 3));
  return payload.length < PAYLOAD_BYTES_MAX ? payload : Buffer.concat([payload, yield* readPayload(input)]);
}

/** Reads a length-encoded integer. */
export function countOf(fields: Fields): number {
  const first = fields.byte();
  if (first === 0xfc) return fields.take(2).readUInt16LE();
  if (first === 0xfd) return fields.take(3).readUIntLE(0, 3);
  return first === 0xfe ? Number(fields.take(8).readBigUInt64LE()) : first;
}

/** Reads a length-encoded string. */
export const bytesOf = (fields: Fields): Buffer => fields.take(countOf(fields));

/** Reads the next value of a row in the text protocol. */
export function cellOf(fields: Fields): Buffer | null {
  if (fields.rest[0] !== NULL) return bytesOf(fields);
  fields.take(1);
  return null;
}

/** @param hasExtendedTypes whether MariaDB's extended type capability is on, which adds one string to the packet */
export function columnOf(payload: Buffer, hasExtendedTypes = false): Column {
  const fields = new Fields(payload);
  const names = Array.from({ length: hasExtendedTypes ? 7 : 6 }, () => bytesOf(fields));
  fields.take(7);
  return { name: String(names[4]), type: fields.byte(), isUnsigned: (fields.byte() & 32) !== 0 };
}

/** The offset of the user name in a login packet. */
export const USER_AT = 32;
const CONNECT_WITH_DATABASE = 0x8;

/** Returns the database that a login packet selects, or an empty string if there is none. */
export function databaseOfLogin(login: Buffer): string {
  if (login.length <= USER_AT || (login.readUInt32LE(0) & CONNECT_WITH_DATABASE) === 0) return "";
  const passwordAt = login.indexOf(0, USER_AT) + 1;
  const at = passwordAt + 1 + (login[passwordAt] ?? 0);
  return login.toString("utf8", at, login.indexOf(0, at));
}
