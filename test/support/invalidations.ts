/** The operations of the library and the Keyv adapter that invalidate a value, and the limits of a node. */
import { type Cache, CacheError, type CacheOptions } from "../../src/index.ts";
import { KeyvPhyxius } from "../../src/keyv/index.ts";

export const VALUE = "old";

interface Prepared {
  readonly invalidate: () => Promise<unknown>;
  /** Resolves to `VALUE` until the invalidation, and to undefined afterwards. */
  readonly read: () => Promise<unknown>;
}

interface Invalidation {
  readonly name: string;
  readonly policies?: readonly string[];
  /** Stores the value through one node. The other node reads it. */
  readonly prepare: (writer: Cache, reader: Cache) => Promise<Prepared>;
}

const ATOMIC = ["paxos", "multi-paxos"];

function ofKey(name: string, invalidate: (cache: Cache) => Promise<unknown>): Invalidation {
  return {
    name,
    async prepare(writer, reader) {
      await writer.set("k", VALUE, Infinity, { tags: name === "deleteTag" ? ["t"] : [] });
      return { invalidate: () => invalidate(writer), read: () => reader.get("k") };
    },
  };
}

function ofKeyv(name: string, invalidate: (store: KeyvPhyxius) => Promise<unknown>): Invalidation {
  return {
    name: `Keyv's ${name}`,
    async prepare(writer, reader) {
      const store = new KeyvPhyxius(writer);
      await store.set("k", VALUE);
      return { invalidate: () => invalidate(store), read: () => new KeyvPhyxius(reader).get("k") };
    },
  };
}

const TOO_LARGE = "x".repeat(1_100_000);

/** Resolves if the call rejects because of its value. */
const rejected = (call: Promise<unknown>) =>
  call.then(
    () => Promise.reject(new Error("the value was accepted")),
    (error: CacheError) => error.code === "invalid-value" || Promise.reject(error),
  );

const INVALIDATIONS: readonly Invalidation[] = [
  ofKey("delete", (cache) => cache.delete("k")),
  ofKey("deleteTag", (cache) => cache.deleteTag("t")),
  { ...ofKey("update", (cache) => cache.update("k", () => undefined)), policies: ATOMIC },
  {
    ...ofKey("updateEntry", (cache) =>
      cache.updateEntry("k", () => ({ result: 0, next: { value: undefined } })),
    ),
    policies: ATOMIC,
  },
  {
    name: "a namespace's clear",
    async prepare(writer, reader) {
      const pages = writer.namespace("pages");
      await pages.set("k", VALUE, Infinity);
      return { invalidate: () => pages.clear(), read: () => reader.namespace("pages").get("k") };
    },
  },
  ofKeyv("delete", (store) => store.delete("k")),
  ofKeyv("deleteMany", (store) => store.deleteMany(["absent", "k"])),
  ofKeyv("clear", (store) => store.clear()),
  ofKeyv("set with a negative TTL", (store) => store.set("k", "new", -1)),
  ofKeyv("set of too large a value", (store) => rejected(store.set("k", TOO_LARGE))),
];

export function invalidationsFor(policy: string): Invalidation[] {
  return INVALIDATIONS.filter(({ policies }) => policies?.includes(policy) ?? true);
}

interface FullNode {
  readonly name: string;
  readonly options: Pick<CacheOptions, "limits" | "eviction">;
  readonly fillerBytes: number;
}

export const FULL_NODES: readonly FullNode[] = [
  { name: "recordsMax", options: { limits: { recordsMax: 6 } }, fillerBytes: 1 },
  { name: "bytesMax", options: { limits: { bytesMax: 200 } }, fillerBytes: 30 },
  { name: "bytesMax and its reserve", options: { limits: { bytesMax: 200 } }, fillerBytes: 1000 },
  { name: "stubsMax", options: { eviction: "lru", limits: { recordsMax: 4, stubsMax: 4 } }, fillerBytes: 1 },
];

/**
 * Stores new keys until the cache rejects one.
 * @param keepAlive reads the value under test, so that it is not evicted
 */
export async function fill(cache: Cache, bytes: number, keepAlive: () => Promise<unknown>): Promise<void> {
  for (let number = 0; number < 200; number++) {
    await keepAlive();
    try {
      await cache.set(`filler ${number}`, "f".repeat(bytes), Infinity);
    } catch (error) {
      const isDiskFull = cache.getStats().disk?.problem === "full";
      if (error instanceof CacheError && (isDiskFull || /room|disk/.test(error.message))) return;
      throw error;
    }
  }
  throw new Error("the cache has accepted 200 keys, and is still not full");
}
