/**
 * The JSON encoding of the Redis server's hashes and sets (see `src/server/collection.ts`). Parsing and
 * serializing a large collection would take far longer than a command on one field, so its entries stay
 * JSON-escaped until `packed` is read.
 */
export type CollectionType = "hash" | "set";

/** Distinguishes a collection from the objects of a program that embeds the cache. */
export const COLLECTION = "\0redis";

export interface Collection {
  readonly [COLLECTION]: CollectionType;
  readonly size: number;
  readonly packed: string;
  /** The JSON encoding of the whole collection. It is not enumerable, so a copy of the object lacks it. */
  readonly json?: string;
}

const START = '{"\\u0000redis":';
const HEAD = /^\{"\\u0000redis":"(hash|set)","size":(\d+),"packed":"\|/;
const HEAD_LENGTH_MAX = 64;
const END = '"}';
const PACKED: PropertyDescriptor = {
  enumerable: true,
  get(this: Collection): string {
    return JSON.parse(`"${escapedIn(this)}"`) as string;
  },
};

/** @param parts the pieces of `packed`, already JSON-escaped */
export function collectionOf(type: CollectionType, size: number, parts: readonly string[]): Collection {
  return withJson(type, size, [`${START}"${type}","size":${size},"packed":"`, ...parts, END].join(""));
}

/**
 * Wraps the JSON of a collection without parsing its entries. Returns null if the JSON is not a collection.
 */
export function collectionIn(json: string): Collection | null {
  const head =
    json.startsWith(START) && json.endsWith(END) ? HEAD.exec(json.slice(0, HEAD_LENGTH_MAX)) : null;
  return head && withJson(head[1] as CollectionType, Number(head[2]), json);
}

/** Returns a collection's cached JSON, or undefined if the value is a copy or not a collection. */
export function jsonOfCollection(value: unknown): string | undefined {
  const isCollection = typeof value === "object" && value !== null && COLLECTION in value;
  return isCollection && !Object.keys(value).includes("json") ? (value as Collection).json : undefined;
}

/**
 * Returns `collection.packed` escaped as in a JSON string. This takes O(1) if the collection has its JSON
 * cached, which a copied collection does not.
 */
export function escapedIn(collection: Collection): string {
  const json = jsonOfCollection(collection);
  return json?.slice(json.indexOf("|"), -END.length) ?? JSON.stringify(collection.packed).slice(1, -1);
}

function withJson(type: CollectionType, size: number, json: string): Collection {
  const collection = Object.defineProperties(
    { [COLLECTION]: type, size },
    { packed: PACKED, json: { value: json } },
  );
  return collection as Collection;
}
