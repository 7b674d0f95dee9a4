/**
 * Summarizes the evictions and capacity events that a run's nodes reported. Only such events relax a check,
 * never a setting alone.
 */
import { namedKeyOf } from "../../../src/base/key-names.ts";
import { countBelow } from "../../engine/check/register/sorted-search.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { memoized, pushTo } from "../../engine/kernel/collections.ts";
import { evicts, refuses } from "../adapter/cache-settings.ts";

interface StoreEvents {
  readonly hasEvicted: boolean;
  /** Whether any node came close to a store limit, and so may have rejected a value. */
  readonly wasNearLimit: boolean;
  readonly ordersLoads: boolean;
  /** Returns the time of the key's first eviction at or after `us`, or `Infinity`. */
  readonly evictionAfter: (key: string, us: number) => number;
}

/** Returns the name under which a script's history records a key. */
export function historyKeyOf(namespace: string | null, key: string): string {
  return namespace === null ? key : `${namespace} › ${key}`;
}

const summaries = new WeakMap<object, StoreEvents>();

export function storeEventsOf({ plan, keyEvents }: Pick<RunRecord, "plan" | "keyEvents">): StoreEvents {
  // Real processes and other releases report no evictions or rejections. Assume that they happened whenever
  // the settings allow them.
  if (keyEvents === undefined || plan.releases !== undefined) {
    return {
      hasEvicted: evicts(plan),
      wasNearLimit: evicts(plan) || refuses(plan),
      ordersLoads: false,
      evictionAfter: (_key, us) => (evicts(plan) ? us : Infinity),
    };
  }
  return memoized(summaries, keyEvents, () => {
    const evictionsUs = new Map<string, number[]>();
    for (const { event, key, atUs } of keyEvents) {
      const named = event === "evicted" ? namedKeyOf(key) : null;
      if (named === null) continue;
      // Ignore the namespace if clients use a `protocol`. It may store the plan's keys in a namespace, but
      // the history records them without one.
      const namespace = plan.protocol === undefined ? (named.namespace ?? null) : null;
      pushTo(evictionsUs, historyKeyOf(namespace, named.key), atUs);
    }
    const has = (wanted: string): boolean => keyEvents.some(({ event }) => event === wanted);
    return {
      hasEvicted: has("evicted"),
      wasNearLimit: has("near-limit"),
      ordersLoads: !has("loaded-without-fill"),
      evictionAfter(key, us) {
        const timesUs = evictionsUs.get(key) ?? [];
        return timesUs[countBelow(timesUs, us)] ?? Infinity;
      },
    };
  });
}
