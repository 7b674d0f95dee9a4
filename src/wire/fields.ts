import { plainRevision, wholeRevision } from "../base/plain-revision.ts";
import type { Revision, Version } from "../base/version.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type { HeldVersion } from "../base/messages.ts";
import { WireError } from "./wire-error.ts";

type WriteField<Value> = (writer: FrameWriter, value: Value) => void;
type ReadField<Value> = (reader: FrameReader) => Value;

/** Written in place of a version's incarnation, which is never 0, to signal that a revision follows. */
const REVISED = 0;
/**
 * A reserved revision number. Some earlier releases wrote it to mark a loaded value whose TTL had been
 * changed, which they encoded differently from other revisions.
 */
const TOUCHED = 0;

export function writeVersion(writer: FrameWriter, version: Version): void {
  writer.varint(version.counter);
  writer.text(version.node);
  const { revision } = version;
  if (revision !== undefined) {
    const { number, node, incarnation } = plainRevision(revision);
    writer.varint(REVISED);
    writer.varint(number);
    writer.text(node);
    writer.varint(incarnation);
  }
  writer.varint(version.incarnation);
}

export function readVersion(reader: FrameReader): Version {
  const counter = reader.varint();
  const node = reader.text();
  const incarnation = reader.varint();
  if (incarnation !== REVISED) return { counter, node, incarnation };
  const number = reader.varint();
  const revision =
    number === TOUCHED
      ? readTouched(reader)
      : wholeRevision({ number, node: reader.text(), incarnation: reader.varint() });
  return { counter, node, incarnation: reader.varint(), revision };
}

function readTouched(reader: FrameReader): Revision {
  const touch = readRevision(reader);
  return { ...readRevision(reader), touch };
}

function readRevision(reader: FrameReader): Revision {
  const number = reader.varint();
  if (number === 0) throw new WireError("malformed", "a revision of number 0");
  return { number, node: reader.text(), incarnation: reader.varint() };
}

/**
 * Reads an item count. Each item takes at least one byte, so a count above the remaining bytes is rejected
 * before allocating.
 */
export function readCount(reader: FrameReader): number {
  const count = reader.varint();
  if (count > reader.remaining()) throw new WireError("truncated", `${count} items do not fit in the frame`);
  return count;
}

/** Writes the item count, followed by the items. */
export function writeList<Item>(writer: FrameWriter, items: readonly Item[], write: WriteField<Item>): void {
  writer.varint(items.length);
  for (const item of items) write(writer, item);
}

export function readList<Item>(reader: FrameReader, read: ReadField<Item>): Item[] {
  const items: Item[] = [];
  for (let left = readCount(reader); left > 0; left--) items.push(read(reader));
  return items;
}

/** Writes a flag, followed by the value unless it is null. */
export function writeMaybe<Value>(writer: FrameWriter, value: Value | null, write: WriteField<Value>): void {
  writer.byte(value === null ? 0 : 1);
  if (value !== null) write(writer, value);
}

export function readMaybe<Value>(reader: FrameReader, read: ReadField<Value>): Value | null {
  return reader.flag() ? read(reader) : null;
}

export const writeText: WriteField<string> = (writer, text) => writer.text(text);
export const readText: ReadField<string> = (reader) => reader.text();

export function writeHeldVersion(writer: FrameWriter, { key, version }: HeldVersion): void {
  writer.text(key);
  writeVersion(writer, version);
}

export function readHeldVersion(reader: FrameReader): HeldVersion {
  return { key: reader.text(), version: readVersion(reader) };
}
