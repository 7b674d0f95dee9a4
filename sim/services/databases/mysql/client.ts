/** A minimal MySQL protocol client: enough to run statements, and to read the database name from a client's login. */
import { Fields, readAll } from "../../../engine/wire/input.ts";
import {
  cellOf,
  type Column,
  columnOf,
  databaseOfLogin,
  EOF,
  ERROR,
  HEADER_BYTES,
  OK,
  PAYLOAD_BYTES_MAX,
  readPayload,
  USER_AT,
} from "./wire.ts";
import type { Connection } from "../../backends/installed/connection.ts";

const CAPABILITY = {
  compression: 0x400_0020,
  protocol41: 0x200,
  secureConnection: 0x8000,
  multiStatements: 0x3_0000,
  plugin: 0x8_0000,
};
const UTF8MB4 = 45;
const QUERY = "\x03";
/** A marker that is selected after each script, to detect the end of the script's results. */
const END = "cache-sim: end of script";

export const quoted = (name: string): string => `\`${name.replaceAll("`", "``")}\``;
export const createDatabase = (name: string): string => `create database if not exists ${quoted(name)}`;

/** The payloads of all complete packets. */
export const payloadsOf = (bytes: Buffer): Buffer[] => readAll(bytes, readPayload);

export function packetsOf(payload: Buffer, sequence = 0): Buffer {
  const part = payload.subarray(0, PAYLOAD_BYTES_MAX);
  const header = Buffer.of(part.length, part.length >> 8, part.length >> 16, sequence);
  const rest =
    part.length < PAYLOAD_BYTES_MAX ? [] : [packetsOf(payload.subarray(part.length), sequence + 1)];
  return Buffer.concat([header, part, ...rest]);
}

export const queryOf = (sql: string): Buffer => packetsOf(Buffer.from(`${QUERY}${sql}`));
/** Returns a packet's sequence number, which restarts at 0 with each command. */
export const sequenceOf = (packet: Buffer): number => packet[3] as number;
export const afterFirstPacket = (bytes: Buffer): Buffer =>
  bytes.subarray(HEADER_BYTES + bytes.readUIntLE(0, 3));

/** Replaces the random password challenge in a server greeting with a constant. It is stored in two parts after the version. */
export function withFixedChallenge(greeting: Buffer): Buffer {
  if (greeting[HEADER_BYTES] === ERROR) return greeting;
  const at = greeting.indexOf(0, HEADER_BYTES) + 5;
  return Buffer.from(greeting)
    .fill("x", at, at + 8)
    .fill("x", at + 27, at + 39);
}

export interface Login {
  /** The requested database, or an empty string if the login names none. */
  readonly database: string;
  /** Whether the connection is neither compressed nor encrypted. */
  readonly isPlain: boolean;
  readonly withoutPassword: Buffer;
}

export function readLogin(login: Buffer): Login {
  if (login.length <= USER_AT) return { database: "", isPlain: false, withoutPassword: login };
  const has = (capability: number): boolean => (login.readUInt32LE(0) & capability) !== 0;
  const passwordAt = login.indexOf(0, USER_AT) + 1;
  const at = passwordAt + 1 + (login[passwordAt] ?? 0);
  return {
    database: databaseOfLogin(login),
    withoutPassword: Buffer.concat([login.subarray(0, passwordAt), Buffer.of(0), login.subarray(at)]),
    isPlain: !has(CAPABILITY.compression),
  };
}

/**
 * Runs scripts in one session, and then closes it. A script may have several statements.
 *
 * @param mayWait whether the server's clock may advance. Must be false during a run.
 * @returns the first error
 */
export function runScripts(
  connection: Connection,
  scripts: readonly string[],
  mayWait: boolean,
): string | null {
  let error = logIn(connection, mayWait);
  for (const script of scripts) error ??= runScript(connection, script, mayWait).error;
  connection.close();
  return error;
}

/** Logs in as root. @returns the error message, or null on success */
export function logIn(connection: Pick<Connection, "ask">, mayWait: boolean): string | null {
  const isOver = (bytes: Buffer): boolean => !mayWait || bytes.length > 0;
  const greeting = connection.ask("", isOver);
  const plugin = greeting.subarray(greeting.lastIndexOf(0, -2) + 1);
  const login = Buffer.concat([Buffer.alloc(USER_AT), Buffer.from("root\0\0"), plugin]);
  login.writeUInt32LE(
    CAPABILITY.protocol41 | CAPABILITY.secureConnection | CAPABILITY.plugin | CAPABILITY.multiStatements,
  );
  login[8] = UTF8MB4;
  return errorIn(connection.ask(packetsOf(login, 1), isOver));
}

export function runScript(
  connection: Pick<Connection, "ask">,
  script: string,
  mayWait: boolean,
): { readonly answer: Buffer; readonly error: string | null } {
  const queries = [script, `select '${END}'`].map(queryOf);
  const answer = connection.ask(
    Buffer.concat(queries),
    (bytes) => !mayWait || bytes.includes(END) || errorIn(bytes) !== null,
  );
  return { answer, error: errorIn(answer) };
}

function errorIn(bytes: Buffer): string | null {
  const error = payloadsOf(bytes).find(([type]) => type === ERROR);
  return error === undefined ? null : `error ${error.readUInt16LE(1)}: ${error.toString("utf8", 9)}`;
}

const isEof = (payload: Buffer): boolean => payload[0] === EOF && payload.length < 9;

/** Parses the text-protocol result of a script's first statement. Returns null if the statement has no result set. */
export function resultOf(
  answer: Buffer,
): { readonly columns: Column[]; readonly rows: (string | null)[][] } | null {
  const [head, ...payloads] = payloadsOf(answer);
  if (head === undefined || head[0] === OK) return null;
  const columns = payloads.slice(0, payloads.findIndex(isEof)).map((payload) => columnOf(payload));
  const rest = payloads.slice(columns.length + 1);
  const rows = rest.slice(0, rest.findIndex(isEof)).map((row) => {
    const fields = new Fields(row);
    return columns.map(() => cellOf(fields)?.toString() ?? null);
  });
  return { columns, rows };
}
