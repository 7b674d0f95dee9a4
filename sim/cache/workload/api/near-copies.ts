/**
 * Checks that nodes really keep near copies if the policy allows them. Reads would return correct results
 * either way.
 */
import { ms } from "@phyxius/clock";
import type { CacheEvent } from "../../../../src/index.ts";
import { NEAR_STALE_MS } from "../../adapter/cache-settings.ts";
import { type ApiCall, FOREVER_MS } from "./api-call.ts";

/** The number of attempts. In a small near cache, other keys may displace this one. */
const ROUNDS = 5;
const MADE_MS = 100;
const LOOK_MS = 10;
/**
 * A wait so long that a node's local (near) copy of a value outlasts it only if the key's replicas renew the
 * copy.
 */
const KEPT_MS = 1.5 * NEAR_STALE_MS;

/**
 * Checks that a near copy of an unchanged value survives in a fault-free run. The key has no namespace,
 * because namespaced reads also check whether the namespace was cleared.
 */
export async function staysNear(apiCall: ApiCall): Promise<void> {
  const { cache, id, isUndisturbed, nearCopiesMax = Number.POSITIVE_INFINITY, left } = apiCall;
  if (!isUndisturbed || apiCall.staleMsMax === 0) return;
  if (left().deadlineMs < ROUNDS * (MADE_MS + KEPT_MS)) return;
  const key = `near ${id}`;
  // The value must not expire, or the final comparison of replicas could find it on some nodes and not on
  // others.
  await cache.set(key, id, FOREVER_MS, left());
  // Track whether this node uses any other key, because only that can evict the local copy of this one.
  let hasRival = false;
  function noteRival(event: CacheEvent): void {
    hasRival ||= "key" in event && event.key !== key;
  }
  const unsubscribe = Number.isFinite(nearCopiesMax) ? cache.subscribe(noteRival) : null;
  let wasCrowded = false;
  try {
    for (let round = 0; round < ROUNDS; round++) {
      if (await isCopyKept(apiCall, key)) return;
      wasCrowded ||= hasRival && (cache.getStats().near?.copies ?? 0) >= nearCopiesMax;
    }
  } finally {
    unsubscribe?.();
  }
  apiCall.internalCheck(wasCrowded, `a node read a value ${ROUNDS} times, and never kept a copy of it`);
}

async function isCopyKept({ cache, clock, left }: ApiCall, key: string): Promise<boolean> {
  await cache.get(key, left());
  await clock.sleep(ms(MADE_MS));
  const sinceMs = clock.now().monoMs;
  while (cache.peek(key) !== undefined) {
    if (clock.now().monoMs - sinceMs > KEPT_MS) return true;
    await clock.sleep(ms(LOOK_MS));
  }
  return false;
}
