/** The operations of the cache that are not those of a register. `sim/cache/workload/api/run-api-operation.ts` performs them. */
export const API_NAMES = [
  "near",
  "increment",
  "update",
  "lock",
  "clear",
  "deleteTag",
  "list",
  "remaining",
  "ask",
  "load",
  "outside",
  "lives",
  "overtake",
  "count",
  "batch",
  "types",
  "sequence",
  "ended",
  "release",
  "follow",
  "backup",
  "crowd",
  "own",
  "model",
  "edge",
] as const;

export type ApiName = (typeof API_NAMES)[number];

/**
 * How often each is chosen among `others`. A near copy is only used when it is read again. Copies outside of the cache
 * have a weight of their own in a scenario, because they need long runs. So have those of `SEVERAL_OPERATIONS`, which take longer, and crowds of keys.
 */
export const API_WEIGHTS = [
  6, 3, 2, 2, 1, 1, 1, 1, 1, 3, 0, 2, 0, 0, 0, 2, 6, 2, 2, 1, 1, 0, 0, 0, 0,
] as const;

/** Those that concern several keys or nodes at once. */
export const SEVERAL_OPERATIONS = ["overtake", "count", "batch", "ask", "deleteTag"] as const;

/** Those that build on what is there. */
export const CHANGE_OPERATIONS = ["increment", "update"] as const;

const NAMES: ReadonlySet<string> = new Set(API_NAMES);

export function isApiOperation(f: string): f is ApiName {
  return NAMES.has(f);
}
