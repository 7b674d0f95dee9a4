/**
 * Computes how many real queries one origin read represents in a sampled run. Usually this is the sampling factor. A hot key
 * represents only a few real keys, so its expiry or loss causes only that many loads. Further misses before the next hit, and
 * misses after a write, scale with traffic and keep the full weight.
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
