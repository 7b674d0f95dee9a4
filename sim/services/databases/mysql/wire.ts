/** Reads and writes the packets of the MySQL and MariaDB protocol. */
import { Fields, type Input, type Reading } from "../../../engine/wire/input.ts";

export const HEADER_BYTES = 4;
/** A payload of this size continues in the next packet. */
export const PAYLOAD_BYTES_MAX = 0xff_ffff;
/** The first byte of a response payload, which gives its type. */
export const [OK, EOF, ERROR] = [0, 0xfe, 0xff];
const NULL = 0xfb;
/** The first byte of a command's payload. */
export const COMMAND = {
  quit: 1,
  use: 2,
  query: 3,
  logIn: 17,
  prepare: 22,
  execute: 23,
  longData: 24,
  close: 25,
  bulk: 250,
};
/**
 * The flags with which client and server announce their features. `compression` covers both zlib and zstd.
 */
export const CAPABILITY = {
  longPassword: 0x1,
  withDatabase: 0x8,
  zlib: 0x20,
  protocol41: 0x200,
  tls: 0x800,
  secureConnection: 0x8000,
  multiStatements: 0x3_0000,
  plugin: 0x8_0000,
  omitEof: 0x100_0000,
  compression: 0x400_0020,
  queryAttributes: 0x800_0000,
};
/** The size of the fixed part of a login packet. A packet with only this part requests TLS. */
export const LOGIN_HEAD_BYTES = 32;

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

/**
 * @param hasExtendedTypes whether MariaDB's extended type capability is on, which adds one string to the
 * packet
 */
export function columnOf(payload: Buffer, hasExtendedTypes = false): Column {
  const fields = new Fields(payload);
  const names = Array.from({ length: hasExtendedTypes ? 7 : 6 }, () => bytesOf(fields));
  fields.take(7);
  return { name: String(names[4]), type: fields.byte(), isUnsigned: (fields.byte() & 32) !== 0 };
}

export function packetsOf(payload: Buffer, sequence = 0): Buffer {
  const part = payload.subarray(0, PAYLOAD_BYTES_MAX);
  const header = Buffer.of(part.length, part.length >> 8, part.length >> 16, sequence);
  const rest =
    part.length < PAYLOAD_BYTES_MAX ? [] : [packetsOf(payload.subarray(part.length), sequence + 1)];
  return Buffer.concat([header, part, ...rest]);
}
/** Returns a packet's sequence number, which restarts at 0 with each command. */
export const sequenceOf = (packet: Buffer): number => packet[3] as number;

/** Parses the payload of an error packet. The text follows the SQLSTATE, if there is one. */
export const errorOf = (payload: Buffer): { readonly code: number; readonly text: string } => ({
  code: payload.readUInt16LE(1),
  text: payload.toString("utf8", 3).replace(/^#.{5}/, ""),
});

export interface Login {
  readonly capabilities: number;
  readonly user: string;
  /** The client's proof that it knows the password. */
  readonly token: Buffer;
  /** The requested database, or an empty string if the login names none. */
  readonly database: string;
  /** The login packet's payload with its authentication token emptied. */
  readonly withoutToken: Buffer;
}

export function parseLogin(payload: Buffer): Login {
  const capabilities = payload.readUInt32LE();
  const tokenAt = payload.indexOf(0, LOGIN_HEAD_BYTES) + 1;
  const end = tokenAt + 1 + (payload[tokenAt] ?? 0);
  const hasDatabase = (capabilities & CAPABILITY.withDatabase) !== 0;
  return {
    capabilities,
    user: payload.toString("utf8", LOGIN_HEAD_BYTES, tokenAt - 1),
    token: payload.subarray(tokenAt + 1, end),
    database: hasDatabase ? payload.toString("utf8", end, payload.indexOf(0, end)) : "",
    withoutToken: Buffer.concat([payload.subarray(0, tokenAt), Buffer.of(0), payload.subarray(end)]),
  };
}

/**
 * Extracts the authentication plugin and nonce from the server's greeting, or from its request to switch
 * plugins.
 */
export function mysqlChallenge(payload: Buffer): { readonly plugin: string; readonly nonce: Buffer } {
  const at = payload.indexOf(0, 1) + 1;
  if (payload[0] === 0xfe)
    return { plugin: payload.toString("latin1", 1, at - 1), nonce: payload.subarray(at, at + 20) };
  return {
    plugin: payload.toString("latin1", at + 44).replace(/\0.*/s, ""),
    nonce: Buffer.concat([payload.subarray(at + 4, at + 12), payload.subarray(at + 31, at + 43)]),
  };
}
