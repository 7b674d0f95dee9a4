/**
 * A storage adapter for Keyv 5 and 6, which behaves like Keyv's Redis store. It stores values through the
 * public API, so it also works on a simulated node.
 *
 * It implements the interface of Keyv 5, which Keyv 6 accepts through its bridge. They differ in namespaces.
 * Keyv 5 assigns `namespace`, which then selects a namespace of the cache. Keyv 6 prefixes the keys itself,
 * and clears a namespace by iterating. It would assign `namespace` too if the adapter had `has` and
 * `hasMany`, and would then miss the values that earlier releases stored.
 *
 * Keyv and its callers usually hide errors. So a write that fails deletes the old value, and is reported.
 */
import { InvalidArgumentError, NotSupportedError, StoppedError, StoreFullError } from "../base/errors.ts";
import { describe } from "../base/names.ts";
import { DEFAULT_LIMITS, type Limits } from "../base/options.ts";
import type { Cache } from "../node/cache.ts";
import { findLifecycle } from "../node/lifecycle/lifecycle.ts";
import type { KeyPage } from "../operations/key-listing.ts";
import { eachOf } from "../operations/many.ts";
import type { Namespace } from "../operations/namespace.ts";
import { lacksCapacity } from "../policies/capacity.ts";
import { isHashed, namespaceNameOf, originalOf, StoredKeys, withKey } from "./stored-keys.ts";

/** The result of a batch. Keyv's versions declare conflicting types for it. */
// oxlint-disable-next-line typescript/no-explicit-any
export type KeyvBatchResult = any;

/** The values of one Keyv namespace, and the keys under which they are stored. */
interface KeySpace {
  readonly values: Namespace;
  readonly keys: StoredKeys;
}

/** Why a write failed, and whether the key may still have its old value. */
interface Failure {
  readonly error: unknown;
  readonly mayBeStale: boolean;
}

/**
 * Stores the values of one Keyv instance in the cache: `new Keyv({ store: new KeyvPhyxius(cache) })`.
 * Its methods reject with the cache's errors. `keyv.disconnect()` leaves the cache running.
 */
export class KeyvPhyxius {
  /** Keyv 5 offers `iterator()` only if the adapter names one of the dialects that it knows. */
  readonly opts: Record<string, unknown> = { dialect: "redis" };
  private readonly cache: Pick<Cache, "namespace" | "listKeys">;
  private readonly limits: Limits;
  /** The namespace that Keyv 5 has assigned. Null under Keyv 6. */
  private assigned: { readonly namespace: string | undefined } | null = null;
  /** Has one listener for each Keyv instance that uses the adapter. */
  private readonly errorListeners: ((error: unknown) => void)[] = [];
  private lastUsed: KeySpace | null = null;

  constructor(cache: Pick<Cache, "namespace" | "listKeys">) {
    if (typeof cache?.namespace !== "function") {
      throw new InvalidArgumentError(
        "invalid-options",
        "KeyvPhyxius needs the cache itself: the result of createCache(), await openCache() or await " +
          'joinCluster(). To use a namespace, give Keyv the option "namespace"',
      );
    }
    this.cache = cache;
    this.limits = findLifecycle(cache)?.limits ?? DEFAULT_LIMITS;
  }

  /**
   * Keyv 5 assigns this property. Pass the namespace to Keyv instead of setting it here. Throws an
   * `InvalidArgumentError` if Keyv instances with different namespaces share the adapter.
   */
  get namespace(): string | undefined {
    return this.assigned?.namespace;
  }

  set namespace(namespace: string | undefined) {
    if (this.errorListeners.length > 1 && this.assigned !== null && namespace !== this.assigned.namespace) {
      throw new InvalidArgumentError(
        "invalid-options",
        `two Keyv instances share one KeyvPhyxius, so the namespaces ${describe(this.assigned.namespace)} ` +
          `and ${describe(namespace)} would clear each other. Give each its own: new KeyvPhyxius(cache)`,
      );
    }
    this.assigned = { namespace };
    this.lastUsed = null;
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    const { values, keys } = this.space();
    const stored = keys.of(key);
    if (stored === key) return values.get<Value>(key);
    return originalOf<Value | undefined>(stored, await values.get(stored))[1];
  }

  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    const space = this.space();
    const entries = await readEach<Value>(
      space,
      keys.map((key) => space.keys.of(key)),
    );
    return entries.map(([, value]) => value);
  }

  /**
   * Without a TTL, or with 0, the value never expires. With a negative TTL, it has expired already. If the
   * value cannot be stored, the key's old value is deleted.
   */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    const space = this.space();
    const stored = space.keys.of(key);
    try {
      await this.write(space, stored, key, value, ttlMs);
      return true;
    } catch (error) {
      await this.deleteAfterFailure(space, stored, error);
      throw error;
    }
  }

  /**
   * Resolves to whether each entry was stored. If a key occurs several times, its last entry counts. Under
   * Keyv 5 it rejects if any entry failed.
   */
  async setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<KeyvBatchResult> {
    const space = this.space();
    const distinct = new Map(entries.map((entry) => [entry.key, entry]));
    const written = new Set<string>();
    await writeEach([...distinct], async ([key, { value, ttl }]) => {
      const stored = space.keys.of(key);
      try {
        await this.write(space, stored, key, value, ttl);
        written.add(key);
        return true;
      } catch (error) {
        return { error, mayBeStale: !(await this.deleteAfterFailure(space, stored, error)) };
      }
    }).catch((error: unknown) => {
      // After a rejection, Keyv 6 would not delete the batch's keys whose TTL has passed already.
      if (this.assigned !== null || this.errorListeners.length === 0) throw error;
      for (const listener of this.errorListeners) listener(error);
    });
    return entries.map(({ key }) => written.has(key));
  }

  /** Resolves to whether the key had a value just before. Two concurrent calls may both report `true`. */
  async delete(key: string): Promise<boolean> {
    const { values, keys } = this.space();
    const stored = keys.of(key);
    const hadValue = await mayHaveValue(values, stored);
    try {
      // Delete even after a miss, because a replica that the read did not reach may hold a value.
      await values.delete(stored);
    } catch (error) {
      // Only the delete of a key that the replicas do not hold needs capacity.
      if (!hadValue && lacksCapacity(error)) return false;
      this.report("Keyv could not delete a key, so its old value may still be served", error);
      throw error;
    }
    return hadValue;
  }

  /** Keyv 5 expects to learn whether any key had a value, and Keyv 6 expects a result for each key. */
  async deleteMany(keys: string[]): Promise<KeyvBatchResult> {
    const results = await writeEach(keys, (key) => this.delete(key).catch(failureOfDelete));
    return this.assigned === null ? results : results.includes(true);
  }

  async clear(): Promise<void> {
    const { values } = this.space();
    try {
      await values.clear().catch(async (error: unknown) => {
        // Deleting each key still works under `naive`, when the reserve for deletions is used up, and on a
        // full node of an earlier release.
        if (!lacksCapacity(error) && !(error instanceof NotSupportedError)) throw error;
        for await (const page of this.pagesOf(values))
          await writeEach(page, (key) => values.delete(key).then(() => true, failureOfDelete));
      });
    } catch (error) {
      this.report("Keyv could not clear a namespace, so its old values may still be served", error);
      throw error;
    }
  }

  /** @param namespace under Keyv 6, only the values of this namespace are read */
  async *iterator<Value>(namespace?: string): AsyncGenerator<[key: string, value: Awaited<Value>], void> {
    const space = this.space();
    // Keyv 6 follows the namespace with a separator that the adapter does not know, and filters again.
    const prefix = this.assigned === null ? (namespace ?? "") : "";
    for await (const page of this.pagesOf(space.values)) {
      const wanted = page.filter((stored) => space.keys.mayStartWith(stored, prefix));
      for (const [key, value] of await readEach<Awaited<Value>>(space, wanted))
        if (value !== undefined) yield [key, value];
    }
  }

  /**
   * Each Keyv instance calls this method once, before it assigns its namespace. The only event is the `error`
   * of a `setMany` under Keyv 6.
   */
  on(event?: string, listener?: (error: unknown) => void): this {
    if (event === "error" && listener !== undefined) this.errorListeners.push(listener);
    return this;
  }

  private space(): KeySpace {
    if (this.lastUsed !== null) return this.lastUsed;
    const name = namespaceNameOf(this.namespace);
    const keys = new StoredKeys(name, this.limits.keyBytesMax, this.assigned === null);
    return (this.lastUsed = { values: this.cache.namespace(name), keys });
  }

  private write(
    { values }: KeySpace,
    stored: string,
    key: string,
    value: unknown,
    ttl: unknown,
  ): Promise<void> {
    const ttlMs = lifetimeMsOf(ttl, this.limits);
    if (ttlMs < 0) return values.delete(stored);
    return values.set(stored, isHashed(stored) ? withKey(key, value) : value, ttlMs);
  }

  /** Deletes the old value of a key whose new value was not stored. Resolves to whether it is gone. */
  private async deleteAfterFailure({ values }: KeySpace, stored: string, error: unknown): Promise<boolean> {
    try {
      // A full node rejects mostly new keys, and a tombstone for each would use up its reserve.
      if (!(error instanceof StoreFullError) || (await mayHaveValue(values, stored)))
        await values.delete(stored);
    } catch {
      this.report(
        "Keyv could neither store a value nor delete the old one, which may still be served",
        error,
      );
      return false;
    }
    // The node itself reports that it is full.
    if (!lacksCapacity(error)) this.report("Keyv could not store a value, so the key has none now", error);
    return true;
  }

  private report(what: string, error: unknown): void {
    if (!(error instanceof StoppedError)) findLifecycle(this.cache)?.rejected.noteHidden(what, error);
  }

  private async *pagesOf({ name }: Namespace): AsyncGenerator<readonly string[]> {
    for (let from: number | null = 0; from !== null;) {
      const { keys, next }: KeyPage = await this.cache.listKeys({ namespace: name, from });
      yield keys;
      from = next;
    }
  }
}

/**
 * Keyv 5 passes a TTL on as its caller gave it, which may be a text from an environment variable. A TTL above
 * the cache's limit is shortened to it.
 */
function lifetimeMsOf(ttl: unknown, { ttlMsMax }: Limits): number {
  const ttlMs = ttl ? Number(ttl) : 0;
  if (Number.isNaN(ttlMs))
    throw new InvalidArgumentError("invalid-ttl", `a ttl must be in milliseconds, got ${describe(ttl)}`);
  return ttlMs === 0 || ttlMs === Infinity ? Infinity : Math.min(ttlMs, ttlMsMax);
}

/** A value that cannot be read counts as present, so that it is still deleted. */
function mayHaveValue(values: Namespace, stored: string): Promise<boolean> {
  return values.read(stored).then(
    ({ value }) => value !== undefined,
    () => true,
  );
}

async function readEach<Value>(
  { values }: KeySpace,
  storedKeys: readonly string[],
): Promise<[key: string, value: Value | undefined][]> {
  const results = await values.getMany(storedKeys);
  return storedKeys.map((stored) => {
    const result = results.get(stored);
    if (result !== undefined && "error" in result) throw result.error;
    return originalOf(stored, result?.status === "hit" ? result.value : undefined);
  });
}

function failureOfDelete(error: unknown): Failure {
  return { error, mayBeStale: true };
}

/**
 * Runs a few writes at a time, so that those of a large batch meet their deadlines, and rejects with the
 * first error once all have ended. A rejected value does not keep the others from being written. Once even a
 * delete has failed, it starts no more writes, because each would wait for its deadline.
 */
async function writeEach<Item>(
  items: readonly Item[],
  write: (item: Item) => Promise<boolean | Failure>,
): Promise<boolean[]> {
  let first: Failure | undefined;
  let isHopeless = false;
  const results = await eachOf(items, undefined, async (item) => {
    const result = !isHopeless && (await write(item));
    if (typeof result === "boolean") return result;
    first ??= result;
    isHopeless ||= result.mayBeStale;
    return false;
  });
  if (first !== undefined) throw first.error;
  return results;
}
