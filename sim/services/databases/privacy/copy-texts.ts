/** Extracts the text from a database copy, in any of the four formats that `record` writes. */
import { isUtf8 } from "node:buffer";
import { tryJsonObject } from "../../../engine/text/try-json.ts";
import { Input } from "../../../engine/wire/input.ts";
import { HEAD_BYTES } from "../mongodb/wire.ts";
import { readResp } from "../../../engine/wire/resp.ts";
import type { Copy } from "../../backends/copies.ts";
import { bson } from "../mongodb/installed.ts";
import { END_OF_STATEMENT } from "../mysql/load-copy.ts";

export interface TextSink {
  /** Receives a stored value, or one part of a structured value. */
  value(text: string): void;
  /** Receives schema text: definitions, and table and column names. */
  schema(text: string): void;
}

export function readCopyTexts({ kind, body }: Pick<Copy, "kind" | "body">, sink: TextSink): void {
  ({ postgres: readPostgres, mysql: readMysql, mongodb: readMongodb, redis: readRedis })[kind](body, sink);
}

/** Passes every string and number in `data` to the sink. The keys of nested objects are included, since they may be user names. */
function readValue(data: unknown, sink: TextSink): void {
  if (typeof data === "string") {
    const parsed = tryJsonObject(data);
    if (parsed === undefined) sink.value(data);
    else readValue(parsed, sink);
  } else if (typeof data === "number" || typeof data === "bigint") sink.value(String(data));
  else if (data instanceof Uint8Array) {
    if (isUtf8(data)) readValue(new TextDecoder().decode(data), sink);
  } else if (Array.isArray(data)) for (const each of data) readValue(each, sink);
  else if (typeof data === "object" && data !== null)
    readValue("_bsontype" in data ? Reflect.get(data, "buffer") : Object.entries(data), sink);
}

function* split(body: Buffer, separator: string): Generator<string> {
  for (let start = 0; start < body.length;) {
    const found = body.indexOf(separator, start);
    const end = found < 0 ? body.length : found;
    yield body.toString("utf8", start, end);
    start = end + separator.length;
  }
}

const withoutEscapes = (text: string): string =>
  text.replaceAll(/\\(.)/g, (_, next) => (next === "\\" ? "\\" : " "));

function readHex(hex: string, sink: TextSink): void {
  sink.value(hex);
  readValue(Buffer.from(hex, "hex"), sink);
}

function readPostgres(body: Buffer, sink: TextSink): void {
  let isInRows = false;
  for (const line of split(body, "\n")) {
    if (isInRows && line !== "\\.") {
      for (const cell of line.split("\t").map(withoutEscapes))
        if (cell.startsWith("\\x")) readHex(cell.slice(2), sink);
        else readValue(cell, sink);
      continue;
    }
    isInRows = /^COPY .* FROM stdin;$/.test(line);
    const [, largeObject] = /^SELECT pg_catalog\.lo_from_bytea\(\d+, decode\('(\w*)/.exec(line) ?? [];
    if (largeObject === undefined) sink.schema(line);
    else readHex(largeObject, sink);
  }
}

function readMysql(body: Buffer, sink: TextSink): void {
  for (const statement of split(body, END_OF_STATEMENT)) {
    if (!statement.startsWith("INSERT INTO ")) {
      sink.schema(statement);
      continue;
    }
    const rows = statement.slice(statement.indexOf("`) VALUES "));
    for (const [whole, hex, text] of rows.matchAll(/x'(\w*)'|'([^']*(?:''[^']*)*)'|[\d.]+/g))
      if (hex === undefined) readValue(withoutEscapes(text ?? whole).replaceAll("''", "'"), sink);
      else readHex(hex, sink);
  }
}

/** Splits length-prefixed MongoDB messages or documents. A truncated one is ignored, since no server would load it. */
function* framesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + Math.max(4, bytes.readInt32LE(at));
    if (end > bytes.length) return;
    yield bytes.subarray(at, end);
    at = end;
  }
}

/** The size of the header (kind, length and name) of the message section that holds an `insert`'s documents. */
const SECTION_HEAD_BYTES = 1 + 4 + "documents\0".length;

function readMongodb(body: Buffer, sink: TextSink): void {
  const { deserialize } = bson();
  const options = { bsonRegExp: true, validation: { utf8: false } };
  for (const message of framesOf(body)) {
    const end = HEAD_BYTES + message.readInt32LE(HEAD_BYTES);
    sink.schema(JSON.stringify(deserialize(message.subarray(HEAD_BYTES, end), options)));
    for (const document of framesOf(message.subarray(end + SECTION_HEAD_BYTES)))
      for (const [field, value] of Object.entries(deserialize(document, options))) {
        sink.schema(field);
        readValue(value, sink);
      }
  }
}

function readRedis(body: Buffer, sink: TextSink): void {
  const input = new Input();
  input.add(body);
  while (input.length > 0) {
    const next = readResp(input).next();
    if (next.done !== true) return;
    const [command = "", key = "", ...values] = next.value as string[];
    if (!["SET", "RPUSH", "SADD", "HSET", "ZADD", "XADD"].includes(command)) continue;
    readValue([key.split(":"), values], sink);
  }
}
