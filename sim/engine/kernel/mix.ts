import seedrandom from "seedrandom";

/**
 * Integer mixing for choices with an identity. A value is a pure function of the seed's keys and of the
 * identity that is folded into them, whenever it is asked for. The round and the finalizer are those of
 * MurmurHash3 (Austin Appleby, public domain), in 32-bit integer arithmetic only, so every engine returns the
 * same bits. A fold takes a few nanoseconds; a seedrandom stream for each identity would take 2 µs.
 *
 * Not all bits of a folded state are random yet: pass it through {@link finalize} before you use it as a
 * value.
 */

/**
 * Folds a whole number into a state. Only its low 32 bits count. The order matters: (a, b) differs from (b,
 * a).
 */
export function mixInt(key: number, n: number): number {
  return fold(key, n) >>> 0;
}

/** The same bits with a sign, for a state that is only folded further. V8 allocates whole numbers above 2^31. */
export function fold(key: number, n: number): number {
  let k = Math.imul(n | 0, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  let h = key ^ Math.imul(k, 0x1b873593);
  h = (h << 13) | (h >>> 19);
  return (Math.imul(h, 5) + 0xe6546b64) | 0;
}

/** Folds a text into a state, with its length, so that ("ab", "c") and ("a", "bc") differ. */
export function mixString(key: number, text: string): number {
  let h = key;
  const { length } = text;
  for (let i = 0; i < length; i++) h = fold(h, text.charCodeAt(i));
  // The complement distinguishes the length of a text from one more character.
  return mixInt(h, ~length);
}

/** Spreads every bit of a state over all 32 bits of the result, one to one. */
export function finalize(h: number): number {
  let x = h ^ (h >>> 16);
  x = Math.imul(x, 0x85ebca6b);
  x ^= x >>> 13;
  x = Math.imul(x, 0xc2b2ae35);
  return (x ^ (x >>> 16)) >>> 0;
}

export interface SeedKeys {
  readonly k0: number;
  readonly k1: number;
}

/** Returns two independent 32-bit keys. Everything random in a plan and its run starts from them. */
export function keysFromSeed(seed: number | string): SeedKeys {
  const stream = seedrandom.alea(String(seed));
  return { k0: stream.int32() >>> 0, k1: stream.int32() >>> 0 };
}
