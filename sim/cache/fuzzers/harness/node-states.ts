/** What checks see inside a node. */
import type { Cache } from "../../../../src/index.ts";

export const votes = (cache: Cache): boolean => cache.getStateSnapshot().catchUp.isDone;

export const incarnationOf = (cache: Cache): number =>
  cache.getStateSnapshot().incarnations.get(cache.self) ?? 1;

/** Whether the key takes room there, with a value or without. */
export const hasRecord = (cache: Cache, key: string): boolean => cache.getStateSnapshot().records.has(key);

/** Whether any key there has a value with this text. */
export function holds(cache: Cache, value: string): boolean {
  return [...cache.getStateSnapshot().records.values()].some((record) => record.value?.includes(value));
}

/** Whether it suspects all of these nodes. */
export function suspects(cache: Cache, nodes: readonly string[]): boolean {
  return nodes.every((node) => cache.getStateSnapshot().nodes.get(node)?.isSuspected);
}

/** Finds the latest cache of a node. */
export function named(caches: readonly Cache[], node: string | undefined): Cache {
  return caches.findLast(({ self }) => self === node) as Cache;
}
