/** Version 3 of the PostgreSQL wire protocol. Each message has a type letter, a length and a body. */
import { Fields, type Input, readAll, type Reading } from "../../../engine/wire/input.ts";

export interface Message {
  readonly type: string;
  readonly body: Buffer;
}

/** A client's startup message, for protocol version 3 and the user `postgres`. */
export const STARTUP = Buffer.from("\0\0\0\x17\0\x03\0\0user\0postgres\0\0", "latin1");

export const VERSION_3 = 0x3_0000;
/** The codes that take the place of the version in a first message that starts no session. */
export const REQUEST = { cancel: 80_877_102, ssl: 80_877_103, gss: 80_877_104 };
/** The kinds of authentication request that a server sends. */
export const AUTHENTICATION = { ok: 0, cleartext: 3, md5: 5, sasl: 10, saslContinue: 11 };

const LENGTH_BYTES = 4;
const HEAD_BYTES = 5;

/**
 * Reads the body of a connection's first message, which has no type letter. Consumes no input until the
 * message is complete.
 */
export function* readFirstMessage(input: Input): Reading<Buffer> {
  return (yield* input.take((yield* input.peek(LENGTH_BYTES)).readInt32BE())).subarray(LENGTH_BYTES);
}

/** Reads one message. Consumes no input until the message is complete. */
export function* readMessage(input: Input): Reading<Message> {
  const whole = yield* input.take(1 + (yield* input.peek(HEAD_BYTES)).readInt32BE(1));
  return { type: String.fromCharCode(whole[0] as number), body: whole.subarray(HEAD_BYTES) };
}

/** Parses all complete messages. Copies the bytes first, because PGlite reuses its memory. */
export const messagesOf = (bytes: Uint8Array): Message[] => readAll(Buffer.from(bytes), readMessage);

/** Encodes a message. Strings are null-terminated, and numbers are 32-bit big-endian. */
export function message(type: string, ...parts: readonly (string | number | Uint8Array)[]): Buffer {
  const body = Buffer.concat(parts.map(bytesOf));
  const head = Buffer.alloc(HEAD_BYTES);
  head.write(type, 0, "latin1");
  head.writeInt32BE(body.length + LENGTH_BYTES, 1);
  return Buffer.concat([head, body]);
}

function bytesOf(part: string | number | Uint8Array): Uint8Array {
  if (typeof part === "string") return Buffer.from(`${part}\0`);
  if (typeof part !== "number") return part;
  const bytes = Buffer.alloc(LENGTH_BYTES);
  bytes.writeInt32BE(part);
  return bytes;
}

/** Reads `count` null-terminated strings from the start of a body, and also returns the remaining bytes. */
export function textsOf(body: Buffer, count: number): readonly [texts: readonly string[], rest: Buffer] {
  const texts: string[] = [];
  let from = 0;
  for (let i = 0; i < count; i++) {
    const end = body.indexOf(0, from);
    texts.push(body.toString("utf8", from, end));
    from = end + 1;
  }
  return [texts, body.subarray(from)];
}

/** Encodes a startup message, which has a length like other messages but no type letter. */
export const startupOf = (version: number | Uint8Array, fields: Readonly<Record<string, string>>): Buffer =>
  message("?", version, ...Object.entries(fields).flat(), "").subarray(1);

/** @param first a startup message body from `readFirstMessage` */
export function startupFieldsOf(first: Buffer): Record<string, string> {
  const texts = first.toString("utf8", LENGTH_BYTES).split("\0");
  return Object.fromEntries(
    texts.flatMap((name, at) => (at % 2 === 0 && name !== "" ? [[name, texts[at + 1] ?? ""]] : [])),
  );
}

export interface Problem {
  readonly severity?: "ERROR" | "FATAL";
  /** The SQLSTATE error code. */
  readonly code: string;
  readonly text: string;
  readonly hint?: string;
}

export function errorMessage({ severity = "ERROR", code, text, hint }: Problem): Buffer {
  const fields = [`S${severity}`, `V${severity}`, `C${code}`, `M${text}`, ...(hint ? [`H${hint}`] : [])];
  return message("E", ...fields, Buffer.from([0]));
}

export interface Column {
  readonly name: string;
  /** The OID of the column's type. */
  readonly type: number;
  readonly isBinary: boolean;
}

/** Reads a `RowDescription`. */
export function columnsOf(body: Buffer): Column[] {
  const fields = new Fields(body);
  return Array.from({ length: fields.take(2).readUInt16BE() }, () => {
    const [name, rest] = [fields.text(), fields.take(18)];
    return { name, type: rest.readUInt32BE(6), isBinary: rest.readInt16BE(16) !== 0 };
  });
}

/** Reads the values of a `DataRow`, or the parameters of a `Bind`. */
export function valuesOf(fields: Fields, textOf: (bytes: Buffer) => string = String): (string | null)[] {
  return Array.from({ length: fields.take(2).readUInt16BE() }, () => {
    const length = fields.take(LENGTH_BYTES).readInt32BE();
    return length < 0 ? null : textOf(fields.take(length));
  });
}

/** Returns the rows of a query response, with each value as text. */
export function rowsOf(answer: readonly Message[]): (string | null)[][] {
  return answer.filter(({ type }) => type === "D").map(({ body }) => valuesOf(new Fields(body)));
}

/** The fields of an error response. */
export interface SqlError {
  /** The SQLSTATE error code. */
  readonly code: string;
  readonly text: string;
  readonly detail: string | undefined;
  readonly hint: string | undefined;
  readonly context: string | undefined;
  /** The error's 1-based character position in the statement. Many errors have none. */
  readonly position: number | undefined;
}

/** Parses the body of an `ErrorResponse`, in which a letter precedes each field. */
export function errorOf(body: Buffer): SqlError {
  const texts = body.toString().split("\0");
  const fields = new Map(texts.map((field) => [field.charAt(0), field.slice(1)]));
  return {
    code: fields.get("C") ?? "",
    text: fields.get("M") ?? "",
    detail: fields.get("D"),
    hint: fields.get("H"),
    context: fields.get("W"),
    position: fields.has("P") ? Number(fields.get("P")) : undefined,
  };
}

export function errorIn(answer: readonly Message[]): SqlError | null {
  const error = answer.find(({ type }) => type === "E");
  return error === undefined ? null : errorOf(error.body);
}

/** Like `rowsOf`, but returns NULL as an empty string. */
export const textRowsOf = (answer: readonly Message[]): string[][] =>
  rowsOf(answer).map((row) => row.map((cell) => cell ?? ""));

export const encoded = (messages: readonly Message[]): Buffer =>
  Buffer.concat(messages.map(({ type, body }) => message(type, body)));

/**
 * The messages that roll back any open transaction. After an error, PostgreSQL skips all messages until a
 * Sync.
 */
export const rollbackMessages = (): Buffer[] => [
  message("Q", "rollback"),
  message("S"),
  message("Q", "rollback"),
];
