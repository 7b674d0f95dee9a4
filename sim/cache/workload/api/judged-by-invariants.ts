/** API operations whose results are checked by an invariant after the run. */
import type { Cache } from "../../../../src/index.ts";
import { type ApiCall, API_NAMESPACE, FOREVER_MS } from "./api-call.ts";
import { OutsideCopies } from "./outside-copies.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** Reads a key through the near cache. The `near-copies` invariant checks the value. */
export async function near({ cache, key, left }: ApiCall): Promise<string | null> {
  const found = cache.peek<string>(key) ?? (await cache.lookup<string>(key, left()));
  if (found.status === "unavailable") throw found.error;
  return found.status === "hit" ? found.value : null;
}

/** Reads a key through a copy kept outside the cache. The `outside-copies` invariant checks the value. */
export function outside(apiCall: ApiCall): Promise<string | null> {
  return copiesOf(apiCall).read(apiCall.key, apiCall.left());
}

/** Increments a counter. The `increments` invariant checks the sum. */
export function increment({ cache, key, left }: ApiCall): Promise<number> {
  return cache.namespace(API_NAMESPACE).increment(`count of ${key}`, 1, FOREVER_MS, left());
}

const copies = new WeakMap<Cache, OutsideCopies>();

export function copiesOf({ cache, clock }: Pick<ApiCall, "cache" | "clock">): OutsideCopies {
  return memoized(copies, cache, () => new OutsideCopies(cache, clock));
}
