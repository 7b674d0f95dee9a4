/**
 * Encodes the incarnation list that every reply carries. The list rarely changes, so its bytes are cached. A
 * recently read list is returned as the same array, which lets the receiver skip it.
 *
 * All codecs share the caches. They affect no result, since lists are immutable and equal lists have equal
 * bytes.
 */
import { readList } from "./fields.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { type KnownIncarnation, NO_INCARNATIONS } from "../base/messages.ts";

type KnownIncarnations = readonly KnownIncarnation[];

const SLOTS = 8;
const written = new WeakMap<KnownIncarnations, Uint8Array>();
const read: { readonly bytes: Uint8Array; readonly known: KnownIncarnations }[] = [];
let nextSlot = 0;

export function writeKnown(writer: FrameWriter, known: KnownIncarnations): void {
  if (known.length === 0) {
    writer.varint(0);
    return;
  }
  const before = written.get(known);
  if (before !== undefined) {
    writer.copy(before);
    return;
  }
  const start = writer.length();
  writer.varint(known.length);
  for (const { node, incarnation } of known) {
    writer.text(node);
    writer.varint(incarnation);
  }
  written.set(known, writer.since(start));
}

export function readKnown(reader: FrameReader): KnownIncarnations {
  if (reader.skips(NONE)) return NO_INCARNATIONS;
  for (let slot = 0; slot < read.length; slot++) {
    const entry = read[slot] as (typeof read)[number];
    if (reader.skips(entry.bytes)) return entry.known;
  }
  const start = reader.remaining();
  const known = readList(reader, (from) => ({ node: from.text(), incarnation: from.varint() }));
  read[nextSlot] = { bytes: reader.since(start), known };
  nextSlot = (nextSlot + 1) % SLOTS;
  return known;
}

const NONE = Uint8Array.of(0);
