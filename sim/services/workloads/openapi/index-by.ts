/** Indexes items by key. Scanning all requests for each request would take quadratic time on a large API. */
import { pushTo } from "../../../engine/kernel/collections.ts";

/** Returns a function that looks up the items with a given key, in their original order. */
export function indexBy<Key, T>(
  items: Iterable<T>,
  keysOf: (item: T) => readonly Key[],
): (key: Key) => readonly T[] {
  const index = new Map<Key, T[]>();
  for (const item of items) for (const key of new Set(keysOf(item))) pushTo(index, key, item);
  return (key) => index.get(key) ?? [];
}
