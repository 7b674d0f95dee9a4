/**
 * Clients delete the first key of the plan by flushing the cluster, as FLUSHALL does with a large store. This must do what deleting the key
 * does, so the usual invariants judge it. The other keys are in a namespace, and must outlive every flush.
 */
import type { Clock } from "@phyxius/clock";
import { prefixOf } from "../../../src/base/key-names.ts";
import type { Cache, KeyedOperations } from "../../../src/index.ts";
import { flusherOf } from "../../../src/node/flush.ts";
import type { CacheAnswer, CacheRequest } from "../workload/cache-request.ts";
import { perform } from "./cache-operations.ts";
import { PART } from "./many-operations.ts";

const FLUSHED_KEY = "k1";

/** The key as nodes store it. */
export function keyAmongFlushes(key: string): string {
  return key === FLUSHED_KEY ? key : prefixOf(PART, "") + key;
}

export function createFlushingPerformer(
  cache: Cache,
  clock: Clock,
  needsPresent: boolean,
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
  return (request) => perform(request.key === FLUSHED_KEY ? flushed : kept, clock, request, needsPresent);
}
