/**
 * A hash or a set as one immutable value of the cache. A set is a hash whose values are empty.
 *
 * The entries are packed into one string, `|field^value|…|`, which is copied and searched much faster than an
 * object for each entry is built. Write-ahead logs hold this format. Commands work on that string as it
 * stands in the value's JSON, with its escapes.
 */
import {
  COLLECTION,
  type Collection,
  collectionOf,
  type CollectionType,
  escapedIn,
} from "../storage/store/collection-text.ts";
import { Failure } from "./protocol/reply.ts";
import { bufferOf, type Text } from "./text.ts";

export type { Collection, CollectionType };
export type Field = readonly [name: Text, value: Text];

/**
 * Collections are limited in size because every write copies the whole collection, and listing one blocks the
 * node.
 */
const SIZE_MAX = 65_536;
const BYTES_MAX = 4_194_304;
/** For more fields than this, unpacking everything is cheaper than a search for each. */
const SEARCHES_MAX = 32;

const SPECIAL = "`|^";
/** The prefix of a binary field or value, which is followed by its bytes in Base64. */
const BINARY = "`b";

function pack(text: Text): string {
  if (typeof text !== "string") return BINARY + bufferOf(text).toString("base64");
  const packed = text.replaceAll(/[`|^]/g, (character) => `\`${SPECIAL.indexOf(character)}`);
  return JSON.stringify(packed).slice(1, -1);
}

function unpack(escaped: string): Text {
  const packed = escaped.includes("\\") ? (JSON.parse(`"${escaped}"`) as string) : escaped;
  if (!packed.includes("`")) return packed;
  if (packed.startsWith(BINARY)) return new Uint8Array(Buffer.from(packed.slice(BINARY.length), "base64"));
  return packed.replaceAll(/`(\d)/g, (_escape, digit: string) => SPECIAL.charAt(Number(digit)));
}

export function emptyCollection(type: CollectionType): Collection {
  return collectionOf(type, 0, ["|"]);
}

export function isCollection(value: unknown): value is Collection {
  return typeof value === "object" && value !== null && COLLECTION in value;
}

export function typeOf(value: unknown): CollectionType | "string" | "none" {
  if (value === undefined) return "none";
  return isCollection(value) ? value[COLLECTION] : "string";
}

function mapPacked<Item>(collection: Collection, make: (name: string, value: string) => Item): Item[] {
  const packed = escapedIn(collection);
  const items: Item[] = [];
  for (let start = 1; start < packed.length;) {
    const middle = packed.indexOf("^", start);
    const end = packed.indexOf("|", middle);
    if (middle < 0 || end < 0) throw invalid();
    items.push(make(packed.slice(start, middle), packed.slice(middle + 1, end)));
    start = end + 1;
  }
  return items;
}

function indexOf(collection: Collection): Map<string, string> {
  return new Map(mapPacked(collection, (name, value) => [name, value]));
}

/** Returns all fields in insertion order. */
export function fieldsOf(collection: Collection): Field[] {
  return mapPacked(collection, (name, value) => [unpack(name), unpack(value)]);
}

export function namesOf(collection: Collection): Text[] {
  return mapPacked(collection, unpack);
}

/** Returns the fields at the given positions in insertion order, without unpacking any others. */
export function fieldsAt(collection: Collection, places: readonly number[]): Field[] {
  const packed = escapedIn(collection);
  const found = new Map<number, Field>();
  let [reached, start] = [0, 0];
  for (const place of new Set(places.toSorted((a, b) => a - b))) {
    for (; reached < place; reached++) start = packed.indexOf("|", start + 1);
    const middle = packed.indexOf("^", start);
    if (start < 0 || middle < 0) throw invalid();
    found.set(place, [
      unpack(packed.slice(start + 1, middle)),
      unpack(packed.slice(middle + 1, packed.indexOf("|", middle))),
    ]);
  }
  return places.map((place) => found.get(place) as Field);
}

export function valueOf(collection: Collection, name: Text): Text | null {
  const packed = escapedIn(collection);
  const head = `|${pack(name)}^`;
  const at = packed.indexOf(head);
  return at < 0 ? null : unpack(packed.slice(at + head.length, packed.indexOf("|", at + 1)));
}

export function valuesOf(collection: Collection, names: readonly Text[]): (Text | null)[] {
  if (names.length <= SEARCHES_MAX) return names.map((name) => valueOf(collection, name));
  const index = indexOf(collection);
  return names.map((name) => {
    const value = index.get(pack(name));
    return value === undefined ? null : unpack(value);
  });
}

type Changes = readonly (readonly [name: Text, value: Text | null])[];

/** Sets fields, and deletes those whose value is null. @throws Failure if the result is over the limits */
export function withFields(collection: Collection, changes: Changes): Collection {
  const next = changes.length <= SEARCHES_MAX ? spliced(collection, changes) : repacked(collection, changes);
  if (next.size > SIZE_MAX || isTooLong(next)) throw tooLarge(collection[COLLECTION]);
  return next;
}

/** Applies a few changes by searching for each field, and copying the unchanged text once. */
function spliced(collection: Collection, changes: Changes): Collection {
  const packed = escapedIn(collection);
  /** The replacement text for each changed entry, keyed by the entry's start offset. */
  const replaced = new Map<number, string>();
  const added = new Map<string, string>();
  let { size } = collection;
  for (const [name, value] of changes) {
    const head = `|${pack(name)}^`;
    const entry = value === null ? "" : head + pack(value);
    const at = packed.indexOf(head);
    if (at >= 0 && replaced.get(at) !== "") {
      replaced.set(at, entry);
      if (value === null) size--;
    } else if (value === null) added.delete(head);
    else added.set(head, entry);
  }
  const parts: string[] = [];
  let start = 0;
  let isChanged = added.size > 0;
  for (const [at, entry] of [...replaced].toSorted(([a], [b]) => a - b)) {
    parts.push(packed.slice(start, at), entry);
    start = packed.indexOf("|", at + 1);
    isChanged ||= entry !== packed.slice(at, start);
  }
  if (!isChanged) return collection;
  parts.push(packed.slice(start, -1), ...added.values(), "|");
  return collectionOf(collection[COLLECTION], size + added.size, parts);
}

function repacked(collection: Collection, changes: Changes): Collection {
  const type = collection[COLLECTION];
  const index = indexOf(collection);
  for (const [name, value] of changes) {
    if (value === null) index.delete(pack(name));
    else index.set(pack(name), pack(value));
    if (index.size > SIZE_MAX) throw tooLarge(type);
  }
  return collectionOf(type, index.size, [
    "|",
    Array.from(index, ([name, value]) => `${name}^${value}|`).join(""),
  ]);
}

/**
 * Checks the byte limit, not counting JSON escapes. The shortcut relies on a UTF-16 unit taking at most three
 * bytes in UTF-8.
 */
function isTooLong(collection: Collection): boolean {
  const escaped = escapedIn(collection);
  if (escaped.length * 3 <= BYTES_MAX || Buffer.byteLength(escaped) <= BYTES_MAX) return false;
  return Buffer.byteLength(collection.packed) > BYTES_MAX;
}

/** @throws Failure if the result is over the size limits */
export function withMembers(set: Collection, members: readonly Text[]): Collection {
  return withFields(
    set,
    members.map((member) => [member, ""]),
  );
}

export function without(collection: Collection, names: readonly Text[]): Collection {
  return withFields(
    collection,
    names.map((name) => [name, null]),
  );
}

function invalid(): Failure {
  return new Failure("ERR the value is no valid hash or set; delete the key");
}

function tooLarge(type: CollectionType): Failure {
  const entries = type === "hash" ? "fields" : "members";
  return new Failure(
    `ERR a ${type} holds at most ${SIZE_MAX} ${entries} and ${BYTES_MAX} bytes; split it over several keys`,
  );
}
