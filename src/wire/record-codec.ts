import type { CacheRecord } from "../base/record.ts";
import type { Version } from "../base/version.ts";
import { readList, readVersion, writeList, writeVersion } from "./fields.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { WireError } from "./wire-error.ts";

/**
 * Flags for the record's optional fields. They are part of the wire and log formats, so never renumber them.
 */
const HAS_VALUE = 1;
const HAS_CHANGES = 2;
const HAS_REFERENCE = 4;

/** On the wire, a long value may carry an id, or be replaced by one: see `transport/long-values.ts`. */
export interface ReferringRecord extends CacheRecord {
  readonly reference?: string;
}

export function writeRecord(writer: FrameWriter, record: ReferringRecord): void {
  writer.text(record.key);
  writeVersion(writer, record.version);
  const { value, changes, reference } = record;
  const form = (value === null ? 0 : HAS_VALUE) + (changes === undefined ? 0 : HAS_CHANGES);
  writer.byte(reference === undefined ? form : form + HAS_REFERENCE);
  if (reference !== undefined) writer.text(reference);
  if (value !== null) writer.text(value);
  writer.float64(record.expireAtMs);
  writer.varint(record.operation);
  if (changes !== undefined) writeList(writer, changes, writeVersion);
}

export function readRecord(reader: FrameReader): ReferringRecord {
  const key = reader.text();
  const version = readVersion(reader);
  const form = reader.byte();
  if (form >= 2 * HAS_REFERENCE) throw new WireError("malformed", `a record of form ${form}`);
  if (form < HAS_REFERENCE) return readContent(reader, key, version, form);
  const reference = reader.text();
  return { ...readContent(reader, key, version, form), reference };
}

function readContent(reader: FrameReader, key: string, version: Version, form: number): CacheRecord {
  const value = (form & HAS_VALUE) === 0 ? null : reader.text();
  const expireAtMs = readFinite(reader, "an expiry");
  const operation = reader.varint();
  if ((form & HAS_CHANGES) === 0) return { key, version, value, expireAtMs, operation };
  const changes = readList(reader, readVersion);
  return { key, version, value, expireAtMs, operation, changes };
}

export function readFinite(reader: FrameReader, what: string): number {
  const value = reader.float64();
  if (!Number.isFinite(value)) throw new WireError("malformed", `${what} of ${value}`);
  return value;
}
