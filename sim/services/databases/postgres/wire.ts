/** Version 3 of the PostgreSQL wire protocol. Each message has a type letter, a length and a body. */
import { Fields, type Input, readAll, type Reading } from "../../../engine/wire/input.ts";

export interface Message {
  readonly type: string;
  readonly body: Buffer;
}

/** A client's startup message, for protocol version 3 and the user `postgres`. */
export const STARTUP = Buffer.from("\0\0\0\x17\0\x03\0\0user\0postgres\0\0", "latin1");

const LENGTH_BYTES = 4;
const HEAD_BYTES = 5;

/** Reads the body of a connection's first message, which has no type letter. Consumes no input until the message is complete. */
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

/** Quotes text as a SQL string literal. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** The fields of an `ErrorResponse` by their letters: `C` is the SQLSTATE, `M` the message. */
export function errorFieldsOf(body: Buffer): ReadonlyMap<string, string> {
  const fields = body.toString().split("\0");
  return new Map(fields.map((field) => [field.charAt(0), field.slice(1)]));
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
