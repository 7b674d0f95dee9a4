import { drawWarm } from "../../sim/cache/application/draw-warm.ts";
import { cacheWorkload } from "../../sim/cache/workload/index.ts";

/**
 * Describes the cache to `drawPlan` without its hook points, so that the drawn plans inject no faults at
 * them.
 */
export const plainCache = { name: "cache", workload: cacheWorkload, drawWarm };
