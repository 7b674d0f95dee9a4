import { finalize, keysFromSeed, mixInt, mixString } from "./mix.ts";

/**
 * Random draws for a plan. Each draw is identified by a path of labels instead of its position in a sequence,
 * so adding or removing one leaves all others unchanged.
 */
export interface Draw {
  /**
   * Returns a `Draw` whose path is this one's plus `label`. A numeric label must be a non-negative integer.
   */
  at(label: string | number): Draw;
  /** Draws a number uniformly from [0, 1). */
  uniform(label: string): number;
  /** Draws a number uniformly from [min, max). */
  between(label: string, min: number, max: number): number;
  /** Draws an integer uniformly from min to max, inclusive. */
  int(label: string, min: number, max: number): number;
  /**
   * One of the items, with equal probabilities. Throws if there is none. If an item is added at the end, the
   * result is either that item or the same as before.
   */
  pick<T>(label: string, items: readonly T[]): T;
  /** The index of a weight, with a probability in proportion to it. Stable like {@link Draw.pick}. */
  weighted(label: string, weights: readonly number[]): number;
  /** A new array in random order. Adding an item at the end leaves the order of the others unchanged. */
  shuffle<T>(label: string, items: readonly T[]): T[];
  /**
   * Returns a `Draw` with the same random numbers, whose `between` and `int` use only the fraction `share` (0
   * to 1) of their ranges.
   */
  scaled(share: number): Draw;
}

/** The draws of one seed. The same seed and path give the same value on every machine. */
export function createDraw(seed: number | string): Draw {
  const { k0, k1 } = keysFromSeed(seed);
  return new PathDraw(k0, k1, 1);
}

/**
 * Represents its path of labels by two 32-bit hashes, so that two paths in one plan practically never
 * collide.
 */
class PathDraw implements Draw {
  private readonly h0: number;
  private readonly h1: number;
  private readonly scale: number;

  constructor(h0: number, h1: number, scale: number) {
    this.h0 = h0;
    this.h1 = h1;
    this.scale = scale;
  }

  at(label: string | number): Draw {
    const { h0, h1, scale } = this;
    if (typeof label === "string") return new PathDraw(mixString(h0, label), mixString(h1, label), scale);
    if (!Number.isSafeInteger(label) || label < 0 || label > 0x7fffffff) {
      throw new Error(`a draw's number must be whole and from 0 to 2147483647, not ${label}`);
    }
    return new PathDraw(mixInt(h0, label), mixInt(h1, label), scale);
  }

  uniform(label: string): number {
    return fraction(mixString(this.h0, label), mixString(this.h1, label));
  }

  between(label: string, min: number, max: number): number {
    return min + this.uniform(label) * this.scale * (max - min);
  }

  int(label: string, min: number, max: number): number {
    return min + Math.floor(this.uniform(label) * this.scale * (max - min + 1));
  }

  pick<T>(label: string, items: readonly T[]): T {
    if (items.length === 0) throw new Error(`nothing to pick from at "${label}"`);
    const valueOf = this.uniforms(label);
    let best = 0;
    let bestValue = -1;
    for (let i = 0; i < items.length; i++) {
      const value = valueOf(i);
      if (value <= bestValue) continue;
      bestValue = value;
      best = i;
    }
    return items[best] as T;
  }

  weighted(label: string, weights: readonly number[]): number {
    const valueOf = this.uniforms(label);
    let best = -1;
    let bestTime = Infinity;
    for (let i = 0; i < weights.length; i++) {
      const weight = weights[i] as number;
      // Draw an exponentially distributed time with the weight as its rate. Each index then has the smallest
      // time with a probability proportional to its weight.
      const time = weight > 0 ? -Math.log(1 - valueOf(i)) / weight : Infinity;
      if (time >= bestTime) continue;
      bestTime = time;
      best = i;
    }
    if (best === -1) throw new Error(`no weight above zero at "${label}"`);
    return best;
  }

  shuffle<T>(label: string, items: readonly T[]): T[] {
    const valueOf = this.uniforms(label);
    return items
      .map((item, i) => ({ item, value: valueOf(i) }))
      .sort((a, b) => a.value - b.value)
      .map(({ item }) => item);
  }

  scaled(share: number): Draw {
    return new PathDraw(this.h0, this.h1, this.scale * share);
  }

  /** Returns a function that draws the i-th uniform value under one label. */
  private uniforms(label: string): (index: number) => number {
    const l0 = mixString(this.h0, label);
    const l1 = mixString(this.h1, label);
    return (index) => fraction(mixInt(l0, index), mixInt(l1, index));
  }
}

/** Combines two hash states into a uniform 53-bit value in [0, 1). */
function fraction(s0: number, s1: number): number {
  return ((finalize(s0) >>> 5) * 67_108_864 + (finalize(s1) >>> 6)) / 9_007_199_254_740_992;
}
