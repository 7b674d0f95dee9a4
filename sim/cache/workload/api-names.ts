/** The cache operations beyond those of a register. `sim/cache/workload/api/run-api-operation.ts` performs them. */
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
 * The relative weight of each API operation within `others`. Near reads are frequent because a near copy is used only on a
 * repeated read. Operations with weight 0 have their own weight in a scenario: external copies need long runs, and
 * `SEVERAL_OPERATIONS` and `crowd` take longer.
 */
export const API_WEIGHTS = [
  6, 3, 2, 2, 1, 1, 1, 1, 1, 3, 0, 2, 0, 0, 0, 2, 6, 2, 2, 1, 1, 0, 0, 0, 0,
] as const;

/** The API operations that involve several keys or nodes at once. */
export const SEVERAL_OPERATIONS = ["overtake", "count", "batch", "ask", "deleteTag"] as const;

/** The read-modify-write API operations. */
export const CHANGE_OPERATIONS = ["increment", "update"] as const;

const NAMES: ReadonlySet<string> = new Set(API_NAMES);

export function isApiOperation(f: string): f is ApiName {
  return NAMES.has(f);
}
