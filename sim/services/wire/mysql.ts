/** The packets of MySQL and MariaDB, and their fields. */
import { Fields, type Input, type Reading } from "../../engine/wire/input.ts";

export const HEADER_BYTES = 4;
/** A payload of this size continues in the next packet. */
export const PAYLOAD_BYTES_MAX = 0xff_ffff;
/** The first byte of a payload. */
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

/** A length-encoded integer. */
export function countOf(fields: Fields): number {
  const first = fields.byte();
  if (first === 0xfc) return fields.take(2).readUInt16LE();
  if (first === 0xfd) return fields.take(3).readUIntLE(0, 3);
  return first === 0xfe ? Number(fields.take(8).readBigUInt64LE()) : first;
}

/** A length-encoded string. */
export const bytesOf = (fields: Fields): Buffer => fields.take(countOf(fields));

/** The next value of a row in the text protocol. */
export function cellOf(fields: Fields): Buffer | null {
  if (fields.rest[0] !== NULL) return bytesOf(fields);
  fields.take(1);
  return null;
}

/** @param hasExtendedTypes a capability of MariaDB, which adds a string */
export function columnOf(payload: Buffer, hasExtendedTypes = false): Column {
  const fields = new Fields(payload);
  const names = Array.from({ length: hasExtendedTypes ? 7 : 6 }, () => bytesOf(fields));
  fields.take(7);
  return { name: String(names[4]), type: fields.byte(), isUnsigned: (fields.byte() & 32) !== 0 };
}

/** Where the user's name begins in a login. */
export const USER_AT = 32;
const CONNECT_WITH_DATABASE = 0x8;

/** Empty if the login names none. */
export function databaseOfLogin(login: Buffer): string {
  if (login.length <= USER_AT || (login.readUInt32LE(0) & CONNECT_WITH_DATABASE) === 0) return "";
  const passwordAt = login.indexOf(0, USER_AT) + 1;
  const at = passwordAt + 1 + (login[passwordAt] ?? 0);
  return login.toString("utf8", at, login.indexOf(0, at));
}
