import { drawWarm } from "../../sim/cache/application/draw-warm.ts";
import { cacheWorkload } from "../../sim/cache/workload/index.ts";

/** The cache as a plan is drawn for it when no hook point of its code takes part. */
export const plainCache = { name: "cache", workload: cacheWorkload, drawWarm };
