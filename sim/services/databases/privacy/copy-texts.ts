/** Helpers with which each database's `copy-texts.ts` extracts the text from its copies. */
import { isUtf8 } from "node:buffer";
import { tryJsonObject } from "../../../engine/text/try-json.ts";

export interface TextSink {
  /** Receives a stored value, or one part of a structured value. */
  value(text: string): void;
  /** Receives schema text: definitions, and table and column names. */
  schema(text: string): void;
}

/**
 * Passes every string and number in `data` to the sink. The keys of nested objects are included, since they
 * may be user names.
 */
export function readValue(data: unknown, sink: TextSink): void {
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

export function* split(body: Buffer, separator: string): Generator<string> {
  for (let start = 0; start < body.length;) {
    const found = body.indexOf(separator, start);
    const end = found < 0 ? body.length : found;
    yield body.toString("utf8", start, end);
    start = end + separator.length;
  }
}

export const withoutEscapes = (text: string): string =>
  text.replaceAll(/\\(.)/g, (_, next) => (next === "\\" ? "\\" : " "));

export function readHex(hex: string, sink: TextSink): void {
  sink.value(hex);
  readValue(Buffer.from(hex, "hex"), sink);
}
