/**
 * The MySQL client. It runs scripts on simulated servers, and `live-login.ts` uses it to read the user's
 * running server.
 */
import { Fields, inputOf, readAll, type Reading, withoutWaiting } from "../../../engine/wire/input.ts";
import type { ServerConnection } from "../../backends/installed/connection.ts";
import {
  CAPABILITY,
  cellOf,
  type Column,
  columnOf,
  COMMAND,
  EOF,
  ERROR,
  errorOf,
  LOGIN_HEAD_BYTES,
  OK,
  packetsOf,
  readPayload,
} from "./wire.ts";

const UTF8MB4 = 45;
/** A marker that is selected after each script, to detect the end of the script's results. */
const END = "cache-sim: end of script";

export const quoted = (name: string): string => `\`${name.replaceAll("`", "``")}\``;
export const createDatabase = (name: string): string => `create database if not exists ${quoted(name)}`;

export const queryOf = (sql: string): Buffer =>
  packetsOf(Buffer.concat([Buffer.of(COMMAND.query), Buffer.from(sql)]));

/**
 * Builds the fixed part of a login packet. @param capabilities the flags to set besides those that every
 * login needs
 */
export function loginHead(capabilities: number): Buffer {
  const head = Buffer.alloc(LOGIN_HEAD_BYTES);
  head.writeUInt32LE(CAPABILITY.protocol41 | CAPABILITY.secureConnection | CAPABILITY.plugin | capabilities);
  head[8] = UTF8MB4;
  return head;
}

export type RowListener = (row: (Buffer | null)[]) => void;

/** Reads a statement's result in the text protocol. @returns its columns, or null if it has no result set */
export function* readResult(next: () => Reading<Buffer>, onRow: RowListener): Reading<Column[] | null> {
  const head = yield* next();
  if (head[0] === OK) return null;
  const columns: Column[] = [];
  for (let payload = yield* next(); !isEof(payload); payload = yield* next()) columns.push(columnOf(payload));
  for (let payload = yield* next(); !isEof(payload); payload = yield* next()) {
    const fields = new Fields(payload);
    onRow(columns.map(() => cellOf(fields)));
  }
  return columns;
}

const isEof = (payload: Buffer): boolean => payload[0] === EOF && payload.length < 9;

/**
 * Runs scripts in one session, and then closes it. A script may have several statements.
 *
 * @param mayWait whether the server's clock may advance. Must be false during a run.
 * @returns the first error
 */
export function runScripts(
  connection: ServerConnection,
  scripts: readonly string[],
  mayWait: boolean,
): string | null {
  let error = logIn(connection, mayWait);
  for (const script of scripts) error ??= runScript(connection, script, mayWait).error;
  connection.close();
  return error;
}

/** Logs in as root. @returns the error message, or null on success */
export function logIn(connection: Pick<ServerConnection, "ask">, mayWait: boolean): string | null {
  const isOver = (bytes: Buffer): boolean => !mayWait || bytes.length > 0;
  const greeting = connection.ask("", isOver);
  const plugin = greeting.subarray(greeting.lastIndexOf(0, -2) + 1);
  const login = Buffer.concat([loginHead(CAPABILITY.multiStatements), Buffer.from("root\0\0"), plugin]);
  return errorIn(connection.ask(packetsOf(login, 1), isOver));
}

export function runScript(
  connection: Pick<ServerConnection, "ask">,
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
  const payload = readAll(bytes, readPayload).find(([type]) => type === ERROR);
  if (payload === undefined) return null;
  const { code, text } = errorOf(payload);
  return `error ${code}: ${text}`;
}

/** Parses the result of a script's first statement. Returns null if the statement has no result set. */
export function resultOf(
  answer: Buffer,
): { readonly columns: Column[]; readonly rows: (string | null)[][] } | null {
  const input = inputOf(answer);
  const rows: (string | null)[][] = [];
  const keep: RowListener = (row) => rows.push(row.map((cell) => cell?.toString() ?? null));
  const columns = withoutWaiting(readResult(() => readPayload(input), keep));
  return columns ? { columns, rows } : null;
}
