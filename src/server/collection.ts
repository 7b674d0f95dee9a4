/**
 * A hash or a set as one immutable value of the cache. A set is a hash whose values are empty.
 *
 * The cache decodes and encodes a whole value for each operation. So the entries are packed into one string, `|field^value|…|`,
 * which is copied and searched much faster than an object for each entry is built. Write-ahead logs hold this format.
 */
import { Failure } from "./protocol/reply.ts";
import { bufferOf, type Text } from "./text.ts";

export type CollectionType = "hash" | "set";
export type Field = readonly [name: Text, value: Text];

/** Distinguishes a collection from the objects of a program that embeds the cache. */
const TYPE = "\0redis";

export interface Collection {
  readonly [TYPE]: CollectionType;
  readonly size: number;
  readonly packed: string;
}

/** Every write replicates the whole collection, and the node does nothing else while it lists one. */
const SIZE_MAX = 65_536;
const BYTES_MAX = 4_194_304;
/** For more fields than this, unpacking everything is cheaper than a search for each. */
const SEARCHES_MAX = 32;

const SPECIAL = "`|^";
/** Base64 follows. */
const BINARY = "`b";

function pack(text: Text): string {
  if (typeof text !== "string") return BINARY + bufferOf(text).toString("base64");
  return text.replaceAll(/[`|^]/g, (character) => `\`${SPECIAL.indexOf(character)}`);
}

function unpack(packed: string): Text {
  if (!packed.includes("`")) return packed;
  if (packed.startsWith(BINARY)) return new Uint8Array(Buffer.from(packed.slice(BINARY.length), "base64"));
  return packed.replaceAll(/`(\d)/g, (_escape, digit: string) => SPECIAL.charAt(Number(digit)));
}

export function emptyCollection(type: CollectionType): Collection {
  return { [TYPE]: type, size: 0, packed: "|" };
}

export function isCollection(value: unknown): value is Collection {
  return typeof value === "object" && value !== null && TYPE in value;
}

/** As the command TYPE names it. */
export function typeOf(value: unknown): CollectionType | "string" | "none" {
  if (value === undefined) return "none";
  return isCollection(value) ? value[TYPE] : "string";
}

function mapPacked<Item>({ packed }: Collection, make: (name: string, value: string) => Item): Item[] {
  const items: Item[] = [];
  for (let start = 1; start < packed.length;) {
    const middle = packed.indexOf("^", start);
    const end = packed.indexOf("|", middle);
    if (middle < 0 || end < 0) throw new Failure("ERR the value is no valid hash or set; delete the key");
    items.push(make(packed.slice(start, middle), packed.slice(middle + 1, end)));
    start = end + 1;
  }
  return items;
}

function indexOf(collection: Collection): Map<string, string> {
  return new Map(mapPacked(collection, (name, value) => [name, value]));
}

/** In the order of insertion. */
export function fieldsOf(collection: Collection): Field[] {
  return mapPacked(collection, (name, value) => [unpack(name), unpack(value)]);
}

export function namesOf(collection: Collection): Text[] {
  return mapPacked(collection, unpack);
}

export function valueOf({ packed }: Collection, name: Text): Text | null {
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

/** Sets fields, and deletes those whose value is null. @throws Failure if the result is over the limits */
export function withFields(
  collection: Collection,
  changes: readonly (readonly [name: Text, value: Text | null])[],
): Collection {
  const type = collection[TYPE];
  let { size, packed } = collection;
  if (changes.length <= SEARCHES_MAX) {
    for (const [name, value] of changes) {
      const head = `|${pack(name)}^`;
      const at = packed.indexOf(head);
      const [start, end] = at < 0 ? [-1, -1] : [at, packed.indexOf("|", at + 1)];
      packed = packed.slice(0, start) + (value === null ? "" : head + pack(value)) + packed.slice(end);
      size += Number(value !== null) - Number(at >= 0);
    }
  } else {
    const index = indexOf(collection);
    for (const [name, value] of changes) {
      if (value === null) index.delete(pack(name));
      else index.set(pack(name), pack(value));
      if (index.size > SIZE_MAX) throw tooLarge(type);
    }
    ({ size } = index);
    packed = `|${Array.from(index, ([name, value]) => `${name}^${value}|`).join("")}`;
  }
  // No UTF-16 unit takes more than three bytes.
  if (size > SIZE_MAX || (packed.length * 3 > BYTES_MAX && Buffer.byteLength(packed) > BYTES_MAX))
    throw tooLarge(type);
  return { [TYPE]: type, size, packed };
}

/** @throws Failure */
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

function tooLarge(type: CollectionType): Failure {
  const entries = type === "hash" ? "fields" : "members";
  return new Failure(
    `ERR a ${type} holds at most ${SIZE_MAX} ${entries} and ${BYTES_MAX} bytes; split it over several keys`,
  );
}
