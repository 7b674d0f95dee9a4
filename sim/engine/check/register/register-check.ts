import { findMissConflict, type MissConflict } from "./register-misses.ts";
import { findZoneConflict, gatherClusters, clusterOfWrite } from "./register-zones.ts";
import type { RegisterConflict } from "./cluster.ts";
import type { RegisterOperation } from "./register-operation.ts";

/**
 * How to interpret a miss:
 * - `strict`: the key was absent, which only the initial state, a delete or an expiry can explain;
 * - `evictable`: the key was absent, perhaps through eviction, and stays absent until the next write;
 * - `uninformative`: a miss proves nothing, as in a store whose tiers miss independently. A store that always
 *   misses passes in
 * this mode, so require a hit ratio too.
 */
export type MissMode = "strict" | "evictable" | "uninformative";

/**
 * Checks one register with unique written values in O(n log n): hits and compare-and-sets by the zone
 * algorithm, and misses according to `mode`.
 *
 * @param allowanceUs how much earlier than its TTL a value may be missed
 * @throws if two writes have the same value
 */
export function findRegisterConflict(
  operations: readonly RegisterOperation[],
  mode: MissMode,
  allowanceUs: number,
): RegisterConflict | MissConflict | null {
  const register = gatherClusters(operations);
  if ("condition" in register) return register;

  // Model each miss as its own write of "absent", which represents the eviction.
  const evictions = mode === "evictable" ? register.misses.map(clusterOfWrite) : [];
  const clusters = [...register.clusters, ...evictions];
  const zones = findZoneConflict(clusters);
  if (zones !== null || mode !== "strict") return zones;
  return findMissConflict(clusters, register.misses, allowanceUs);
}
