/**
 * The hashes and sets of the Redis server, as values and as JSON: see `src/server/collection.ts`. Parsing and writing the JSON of a large
 * one would take far longer than a command on one field. So their entries stay as they are in it, until somebody reads `packed`.
 */
export type CollectionType = "hash" | "set";

/** Distinguishes a collection from the objects of a program that embeds the cache. */
export const COLLECTION = "\0redis";

export interface Collection {
  readonly [COLLECTION]: CollectionType;
  readonly size: number;
  readonly packed: string;
  /** The JSON of all this. Not enumerable, and missing in a copy. */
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

/** @param parts of `packed`, with the escapes of JSON */
export function collectionOf(type: CollectionType, size: number, parts: readonly string[]): Collection {
  return withJson(type, size, [`${START}"${type}","size":${size},"packed":"`, ...parts, END].join(""));
}

/** Null for the JSON of another value. */
export function collectionIn(json: string): Collection | null {
  const head =
    json.startsWith(START) && json.endsWith(END) ? HEAD.exec(json.slice(0, HEAD_LENGTH_MAX)) : null;
  return head && withJson(head[1] as CollectionType, Number(head[2]), json);
}

/** Undefined for another value, and for a copy. */
export function jsonOfCollection(value: unknown): string | undefined {
  const isCollection = typeof value === "object" && value !== null && COLLECTION in value;
  return isCollection && !Object.keys(value).includes("json") ? (value as Collection).json : undefined;
}

/** `packed`, with the escapes of JSON. O(1), except for a copy. */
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
