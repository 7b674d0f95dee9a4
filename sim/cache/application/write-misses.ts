/**
 * After a write, a key is absent until the origin has returned its value, and under cache-aside every read in that time is a query. A
 * hot key of a sampled run gets only a part of its writes, so it would be absent too rarely. This turns the difference into misses.
 */
import type { ApplicationRequest } from "../../engine/contract/application.ts";
import type { Sampling } from "../../engine/contract/sampling.ts";
import type { Draw } from "../../engine/kernel/draw.ts";
import { originCapacity, type OriginSettings } from "../../engine/world/origin/origin-settings.ts";

export interface WriteMisses {
  noteLoad(durationUs: number): void;
  /** Whether a hit would have been a miss under the real rate of writes. */
  isMiss(key: string, attempt: string): boolean;
}

/** The current rate is measured over this many requests. */
const RECENT_REQUESTS = 8;

export function createWriteMisses(
  { factor, hotKeys, hotWriteShares = {} }: Sampling,
  origin: OriginSettings,
  requests: readonly ApplicationRequest[],
  draw: Draw,
): WriteMisses {
  // The mean service time, until a query has been observed. In a warm run that may take long.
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

/** A key is absent for the time of one load. The loads of that time then keep storing it for as long again, and the next write removes it. */
function presentShare(writesPerLoad: number): number {
  return (1 + writesPerLoad) / (1 + 2 * writesPerLoad);
}
