/**
 * Under cache-aside, a written key is absent until it is reloaded, and every read in that time queries the
 * origin. In a sampled run, a hot key gets only some of its writes, so it would be absent too rarely. This
 * module converts hits to misses to compensate.
 */
import type { ApplicationRequest } from "../../engine/contract/application.ts";
import type { Sampling } from "../../engine/contract/sampling.ts";
import type { Draw } from "../../engine/kernel/draw.ts";
import { originCapacity, type OriginSettings } from "../../engine/world/origin/origin-settings.ts";

export interface WriteMisses {
  noteLoad(durationUs: number): void;
  /** Whether a hit on this key would have been a miss if the run simulated all writes instead of a sample. */
  isMiss(key: string, attempt: string): boolean;
}

/** The number of recent requests over which the current request rate is measured. */
const RECENT_REQUESTS = 8;

export function createWriteMisses(
  { factor, hotKeys, hotWriteShares = {} }: Sampling,
  origin: OriginSettings,
  requests: readonly ApplicationRequest[],
  draw: Draw,
): WriteMisses {
  // Assume the mean service time until a real load has been observed, which can take long in a warm run.
  let loadUs = (1e6 * origin.concurrency) / originCapacity(origin);
  return {
    noteLoad: (durationUs) => void (loadUs = durationUs),
    isMiss(key, attempt) {
      const [share, first, last] = [hotWriteShares[key], requests.at(-1 - RECENT_REQUESTS), requests.at(-1)];
      if (share === undefined || first === undefined || last === undefined) return false;
      const simulated = (share * RECENT_REQUESTS * loadUs) / (last.callUs - first.callUs);
      const real = (simulated * factor) / (hotKeys[key] ?? factor);
      return draw.at(attempt).uniform("present") >= presentShare(real) / presentShare(simulated);
    },
  };
}

/**
 * Returns the fraction of time for which a key is cached. After a write, the key is absent for one load
 * duration. The loads that started meanwhile then keep storing it for another load duration. After that, it
 * stays until the next write.
 */
function presentShare(writesPerLoad: number): number {
  return (1 + writesPerLoad) / (1 + 2 * writesPerLoad);
}
