/**
 * The payload format of DUMP and RESTORE: a value encoded as in a Redis RDB file, followed by the RDB version
 * and a checksum.
 */
import {
  type Collection,
  type CollectionType,
  emptyCollection,
  type Field,
  fieldsOf,
  isCollection,
  namesOf,
  typeOf,
  withFields,
} from "../collection.ts";
import { bufferOf, bytesOf, type Text, textOf } from "../text.ts";
import { crc64 } from "./crc64.ts";
import { readIntset, readListpack } from "./listpack.ts";
import { unpackLzf } from "./lzf.ts";

const TYPES = { string: 0, set: 2, hash: 4, intset: 11, hashListpack: 16, setListpack: 20 } as const;
/** The RDB version of Redis 5, which newer versions can also read. */
const VERSION = 9;
const VERSION_BYTES = 2;
const CHECKSUM_BYTES = 8;

/**
 * The marker bytes that replace a string's length if it is stored as an integer, each with the integer's size
 * in bytes.
 */
const INTEGER_BYTES: Readonly<Record<number, 1 | 2 | 4>> = { 0xc0: 1, 0xc1: 2, 0xc2: 4 };
const LIMITS = { 1: 0x80, 2: 0x8000, 4: 0x80000000 };
const PACKED = 0xc3;

const NUMBER = /^(?:0|-?[1-9]\d{0,9})$/;

function lengthBytes(length: number): Buffer {
  if (length < 64) return Buffer.of(length);
  if (length < 16_384) return Buffer.of(0x40 | (length >> 8), length & 0xff);
  const bytes = Buffer.alloc(5, 0x80);
  bytes.writeUInt32BE(length, 1);
  return bytes;
}

/** Encodes a string. One that spells a 32-bit integer is encoded as that integer, as in Redis. */
function contentOf(text: Text): readonly Buffer[] {
  const number = typeof text === "string" && NUMBER.test(text) ? Number(text) : Number.NaN;
  for (const [mark, size] of Object.entries(INTEGER_BYTES)) {
    const limit = LIMITS[size];
    if (!(number >= -limit && number < limit)) continue;
    const bytes = Buffer.alloc(1 + size, Number(mark));
    bytes.writeIntLE(number, 1, size);
    return [bytes];
  }
  const bytes = bytesOf(text);
  return [lengthBytes(bytes.length), bytes];
}

function bodyOf(value: Text | Collection): readonly Buffer[] {
  if (!isCollection(value)) return [Buffer.of(TYPES.string), ...contentOf(value)];
  const [type, texts] =
    typeOf(value) === "set" ? [TYPES.set, namesOf(value)] : [TYPES.hash, fieldsOf(value).flat()];
  return [Buffer.of(type), lengthBytes(value.size), ...texts.flatMap(contentOf)];
}

export function payloadOf(value: Text | Collection): Text {
  const content = Buffer.concat([...bodyOf(value), Buffer.of(VERSION, 0)]);
  return textOf(Buffer.concat([content, crc64(content)]));
}

/** Reads RDB lengths and strings sequentially from a buffer. */
class Reader {
  private readonly bytes: Buffer;
  private at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  take(count: number): Buffer {
    if (this.at + count > this.bytes.length) throw new RangeError("the payload ends too early");
    this.at += count;
    return this.bytes.subarray(this.at - count, this.at);
  }

  length(first = this.take(1)[0] as number): number {
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | (this.take(1)[0] as number);
    if (first === 0x80) return this.take(4).readUInt32BE();
    throw new RangeError("the payload has an unknown length");
  }

  texts(count: number): Text[] {
    const texts: Text[] = [];
    while (texts.length < count) texts.push(this.text());
    return texts;
  }

  text(): Text {
    const first = this.take(1)[0] as number;
    const size = INTEGER_BYTES[first];
    if (size !== undefined) return String(this.take(size).readIntLE(0, size));
    if (first !== PACKED) return textOf(this.take(this.length(first)));
    const [packed, length] = [this.length(), this.length()];
    const unpacked = unpackLzf(this.take(packed), length);
    if (unpacked === null) throw new RangeError("the payload's encoding is invalid");
    return textOf(unpacked);
  }
}

/** @param texts the members of a set, or the alternating field names and values of a hash */
function collectionOf(type: CollectionType, texts: readonly Text[]): Collection {
  const step = type === "hash" ? 2 : 1;
  const fields: Field[] = [];
  for (let at = 0; at + step <= texts.length; at += step)
    fields.push([texts[at] as Text, type === "hash" ? (texts[at + 1] as Text) : ""]);
  const collection = withFields(emptyCollection(type), fields);
  if (texts.length > 0 && collection.size * step === texts.length) return collection;
  throw new RangeError("the payload has missing or repeated entries");
}

const READERS: Readonly<Record<number, (reader: Reader) => Text | Collection>> = {
  [TYPES.string]: (reader) => reader.text(),
  [TYPES.set]: (reader) => collectionOf("set", reader.texts(reader.length())),
  [TYPES.hash]: (reader) => collectionOf("hash", reader.texts(2 * reader.length())),
  [TYPES.intset]: (reader) => collectionOf("set", readIntset(bytesOf(reader.text()))),
  [TYPES.hashListpack]: (reader) => collectionOf("hash", readListpack(bytesOf(reader.text()))),
  [TYPES.setListpack]: (reader) => collectionOf("set", readListpack(bytesOf(reader.text()))),
};

export type Restored =
  { readonly value: Text | Collection } | { readonly problem: "checksum" | "type" | "format" };

export function restoredFrom(payload: Text): Restored {
  const bytes = bufferOf(bytesOf(payload));
  const end = bytes.length - CHECKSUM_BYTES;
  if (end < VERSION_BYTES || !crc64(bytes.subarray(0, end)).equals(bytes.subarray(end))) {
    return { problem: "checksum" };
  }
  const reader = new Reader(bytes.subarray(0, end - VERSION_BYTES));
  try {
    const read = READERS[reader.take(1)[0] as number];
    if (read === undefined) return { problem: "type" };
    const value = read(reader);
    return reader.isAtEnd ? { value } : { problem: "format" };
  } catch (error) {
    if (error instanceof RangeError) return { problem: "format" };
    throw error;
  }
}
