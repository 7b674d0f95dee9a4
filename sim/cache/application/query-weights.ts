/**
 * How many real queries a read of the origin stands for in a sampled run. Usually that is the sampling factor. But a hot key stands
 * for only a few real keys, and when it expires or is lost, only those are loaded. Further misses before the next hit, and misses
 * after a write, grow with the traffic, so they keep the full weight.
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
