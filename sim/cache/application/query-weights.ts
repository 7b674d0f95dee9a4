/**
 * Computes how many real origin queries one simulated query represents, in a run that simulates only a sample
 * of the traffic.
 *
 * Usually the weight is the sampling factor. A hot key is an exception: it represents only a few real keys,
 * so its first miss after an expiry or loss counts as only that many queries. Its further misses, and its
 * misses after a write, grow with the traffic and so get the full weight.
 */
import type { Sampling } from "../../engine/contract/sampling.ts";

export interface QueryWeights {
  noteHit(key: string): void;
  noteWrite(key: string): void;
  noteMiss(key: string): number;
}

export function createQueryWeights({ factor, hotKeys }: Sampling): QueryWeights {
  const sizes = new Map(Object.entries(hotKeys));
  const absent = new Set<string>();
  return {
    noteHit: (key) => void absent.delete(key),
    noteWrite: (key) => void absent.add(key),
    noteMiss(key) {
      const weight = absent.has(key) ? factor : (sizes.get(key) ?? factor);
      absent.add(key);
      return weight;
    },
  };
}
