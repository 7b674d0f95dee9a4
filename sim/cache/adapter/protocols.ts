/** Alternative client protocols: deleting by clearing a namespace, deleting by flushing, and batch calls. */
import type { Clock } from "@phyxius/clock";
import { memoized } from "../../engine/kernel/collections.ts";
import { type Cache, DEFAULT_LIMITS, type KeyedOperations } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { API_NAMESPACE } from "../workload/api/api-call.ts";
import type { CacheAnswer, CacheRequest } from "../workload/cache-input.ts";
import { generationKeyOf, prefixOf } from "../../../src/base/key-names.ts";
import { flusherOf } from "../../../src/node/flush.ts";
import { answerOf, answerOfError, answerOfLoad, perform, runLoader } from "./cache-operations.ts";

/**
 * Whether operation `f` would look for its copy of a value under the wrong key. The `near` and `outside`
 * operations use the plain key, but some client protocols put keys in namespaces.
 */
export function readsMovedKey({ protocol = "" }: Pick<Plan, "protocol">, f: string): boolean {
  return (f === "near" || f === "outside") && ["groups", "flushes", "many"].includes(protocol);
}

/** Returns the namespace in which clients keep a key of the plan, or null for the root. */
function namespaceOf({ protocol }: Pick<Plan, "protocol">, key: string): string | null {
  // API operations always use the cache directly, whatever the clients' protocol.
  if (key.startsWith(API_NAMESPACE)) return null;
  if (protocol === "groups") return groupOf(key);
  return protocol === "many" || (protocol === "flushes" && key !== FLUSHED_KEY) ? PART : null;
}

/** Returns the name under which nodes store a key of the plan, until its namespace is cleared. */
export function storedKeyOf(plan: Pick<Plan, "protocol">, key: string): string {
  const namespace = namespaceOf(plan, key);
  return namespace === null ? key : prefixOf(namespace, "") + key;
}

/**
 * Returns the stored keys that an operation reads: the key itself and, in a namespace, the key that records
 * the namespace's clears.
 */
export function askedKeysOf(plan: Pick<Plan, "protocol">, key: string): readonly string[] {
  const namespace = namespaceOf(plan, key);
  return namespace === null ? [key] : [storedKeyOf(plan, key), generationKeyOf(namespace)];
}

const groupOf = (key: string): string => `${API_NAMESPACE} in group ${key}`;

/**
 * Implements the "groups" client protocol, in which each key has its own namespace and is deleted by clearing
 * that namespace. This must behave like a normal delete, so the same invariants apply. Those invariants
 * ignore the nodes' stored records, because cleared values remain stored.
 */
export function createGroupedPerformer(
  cache: Cache,
  clock: Clock,
): (request: CacheRequest) => Promise<CacheAnswer> {
  const parts = new Map<string, KeyedOperations>();

  function partOf(key: string): KeyedOperations {
    return memoized(parts, key, () => {
      const part = cache.namespace(groupOf(key));
      return { ...part, delete: (_key, options) => part.clear(options) };
    });
  }

  return (request) => perform(partOf(request.key), clock, request);
}

const FLUSHED_KEY = "k1";

/**
 * Implements the "flushes" protocol. Clients delete the plan's first key by flushing the cluster, as FLUSHALL
 * does with a large store. This must behave like a delete, so the usual invariants check it. The other keys
 * are in a namespace, and must survive every flush.
 */
export function createFlushingPerformer(
  cache: Cache,
  clock: Clock,
): (request: CacheRequest) => Promise<CacheAnswer> {
  const kept = cache.namespace(PART);
  const flushed: KeyedOperations = {
    ...cache,
    async delete(key, { deadlineMs = 1 } = {}) {
      const untilMs = clock.now().monoMs + deadlineMs;
      if ((await flusherOf(cache)?.flush(deadlineMs)) === true) return;
      await cache.delete(key, { deadlineMs: Math.max(1, Math.floor(untilMs - clock.now().monoMs)) });
    },
  };
  return (request) => perform(request.key === FLUSHED_KEY ? flushed : kept, clock, request);
}

/** The namespace that the "many" and "flushes" protocols use. */
export const PART = "part";

/** No client writes this key. */
const OTHER_KEY = "a key without a value";

/**
 * Implements the "many" protocol, which runs each operation as part of a batch call. A read also requests a
 * key without a value. A write sets its key twice in one call, and the last value must win. Operations
 * without a batch form run as usual.
 */
export async function performAmongMany(
  cache: KeyedOperations,
  clock: Clock,
  request: CacheRequest,
): Promise<CacheAnswer> {
  const { kind, key, value, ttlMs, loader } = request;
  const options = { deadlineMs: Math.max(1, Math.floor(request.deadlineMs)) };
  try {
    if (kind === "get") {
      const found = (await cache.getMany<string>([OTHER_KEY, key], options)).get(key);
      if (found === undefined) return missing(key);
      if (found.status === "refused") throw found.error;
      return answerOf(found);
    }
    if (kind === "set") {
      const entries = [
        [key, "replaced in the same call"],
        [key, value],
      ] as const;
      const stored = (await cache.setMany(entries, ttlMs ?? DEFAULT_LIMITS.ttlMsMax, options)).get(key);
      if (stored === undefined) return missing(key);
      if (stored.status === "failed") throw stored.error;
      return { result: "ok", value: null, error: null };
    }
    if (kind === "getOrLoad") {
      const load = async (keys: readonly string[]) => {
        return new Map(keys.includes(key) ? [[key, await runLoader(loader, clock, value)]] : []);
      };
      const loaded = (
        await cache.getOrLoadMany<string | null>([OTHER_KEY, key], load, {
          ...options,
          ttlMs: ttlMs ?? DEFAULT_LIMITS.ttlMsMax,
          waitForOthersMs: Math.floor(loader?.waitForOthersMs ?? 0),
        })
      ).get(key);
      if (loaded === undefined) return missing(key);
      if (loaded.status === "failed") throw loaded.error;
      return answerOfLoad(loaded, value);
    }
  } catch (error) {
    return answerOfError(kind, error);
  }
  return perform(cache, clock, request);
}

/** Rejects, because a batch call that omits a key's result is a bug in the cache. */
function missing(key: string): Promise<never> {
  return Promise.reject(new Error(`a call about several keys gave no result for ${key}`));
}
