/**
 * A storage adapter for Keyv 5 and 6. It uses only the public API, so it also works on a simulated node.
 *
 * It implements the interface of Keyv 5, which Keyv 6 accepts through its bridge. They differ in namespaces.
 * Keyv 5 assigns `namespace`, which then selects a namespace of the cache. Keyv 6 finds no such property, so
 * it prefixes the keys itself, and clears a namespace by iterating.
 */
import { InvalidArgumentError } from "../base/errors.ts";
import type { Cache } from "../node/cache.ts";
import type { KeyPage } from "../operations/key-listing.ts";
import { eachOf } from "../operations/many.ts";
import type { Namespace } from "../operations/namespace.ts";

/** The result of a batch. Keyv's versions declare conflicting types for it. */
// oxlint-disable-next-line typescript/no-explicit-any
export type KeyvBatchResult = any;

/**
 * Stores the values of one Keyv instance in the cache: `new Keyv({ store: new KeyvPhyxius(cache) })`.
 * Its methods reject with the cache's errors. `keyv.disconnect()` leaves the cache running.
 */
export class KeyvPhyxius {
  /** Keyv 5 offers `iterator()` only if the adapter names one of the dialects that it knows. */
  readonly opts: Record<string, unknown> = { dialect: "redis" };
  /** Keyv 5 assigns this property. Pass the namespace to Keyv instead of setting it here. */
  declare namespace?: string | undefined;
  private readonly cache: Pick<Cache, "namespace" | "listKeys">;
  private lastUsed: Namespace | undefined;

  constructor(cache: Pick<Cache, "namespace" | "listKeys">) {
    if (typeof cache?.namespace !== "function") {
      throw new InvalidArgumentError(
        "invalid-options",
        "KeyvPhyxius needs the cache itself: the result of createCache(), await openCache() or await " +
          'joinCluster(). To use a namespace, give Keyv the option "namespace"',
      );
    }
    this.cache = cache;
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return this.keys().get<Value>(key);
  }

  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    const results = await this.keys().getMany<Value>(keys);
    return keys.map((key) => {
      const result = results.get(key);
      if (result !== undefined && "error" in result) throw result.error;
      return result?.status === "hit" ? result.value : undefined;
    });
  }

  /** Without a TTL, or with 0, the value never expires. With a negative TTL, it has expired already. */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    const lifetimeMs = ttlMs ?? 0;
    if (lifetimeMs < 0) await this.keys().delete(key);
    else await this.keys().set(key, value, lifetimeMs === 0 ? Number.POSITIVE_INFINITY : lifetimeMs);
    return true;
  }

  /** Resolves to `true` for each entry. If a key occurs several times, its last entry counts. */
  async setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<KeyvBatchResult> {
    const distinct = new Map(entries.map((entry) => [entry.key, entry]));
    await writeEach([...distinct.values()], ({ key, value, ttl }) => this.set(key, value, ttl));
    return entries.map(() => true);
  }

  /** Resolves to whether the key had a value just before. Two concurrent calls may both report `true`. */
  async delete(key: string): Promise<boolean> {
    const keys = this.keys();
    const { value } = await keys.read(key);
    // Delete even after a miss, because a replica that the read did not reach may hold a value.
    await keys.delete(key);
    return value !== undefined;
  }

  /** Keyv 5 expects to learn whether all keys had a value, and Keyv 6 expects a result for each key. */
  async deleteMany(keys: string[]): Promise<KeyvBatchResult> {
    const results = await writeEach(keys, (key) => this.delete(key));
    const isKeyv5 = Object.hasOwn(this, "namespace");
    return isKeyv5 ? results.every(Boolean) : results;
  }

  async clear(): Promise<void> {
    await this.keys().clear();
  }

  async *iterator<Value>(): AsyncGenerator<[key: string, value: Awaited<Value>], void> {
    const namespace = this.keys().name;
    for (let from: number | null = 0; from !== null;) {
      const { keys, next }: KeyPage = await this.cache.listKeys({ namespace, from });
      const values = await this.getMany<Awaited<Value>>([...keys]);
      for (const [index, key] of keys.entries()) {
        const value = values[index];
        if (value !== undefined) yield [key, value];
      }
      from = next;
    }
  }

  /** Keyv requires this method. The adapter emits no events, because each error belongs to a call. */
  on(): this {
    return this;
  }

  private keys(): Namespace {
    const name = this.namespace === undefined ? "keyv" : `keyv:${this.namespace}`;
    if (this.lastUsed?.name !== name) this.lastUsed = this.cache.namespace(name);
    return this.lastUsed;
  }
}

/**
 * Runs a few writes at a time, so that those of a large batch meet their deadlines. After a failure it starts
 * no more, and rejects once the others have ended: a write must not start after the caller has moved on.
 */
async function writeEach<Item>(items: Item[], write: (item: Item) => Promise<boolean>): Promise<boolean[]> {
  const errors: unknown[] = [];
  const results = await eachOf(items, undefined, async (item) => {
    try {
      return errors.length === 0 && (await write(item));
    } catch (error) {
      errors.push(error);
      return false;
    }
  });
  if (errors.length > 0) throw errors[0];
  return results;
}
