import seedrandom from "seedrandom";

/**
 * Integer hashing for random choices. A value is a pure function of the seed's keys and the choice's
 * identity, regardless of when it is requested. The round and the finalizer are those of MurmurHash3 (Austin
 * Appleby, public domain). They use only 32-bit integer arithmetic, so every engine returns the same bits. A
 * fold takes a few nanoseconds, while a seedrandom stream for each identity would take 2 µs.
 *
 * Not all bits of a folded state are random yet: pass it through {@link finalize} before using it as a value.
 */

/** Folds the low 32 bits of an integer into a hash state. The order of folds matters. */
export function mixInt(key: number, n: number): number {
  return fold(key, n) >>> 0;
}

/**
 * Like `mixInt` with a signed result, for states that are folded further. V8 would heap-allocate integers
 * above 2^31.
 */
export function fold(key: number, n: number): number {
  let k = Math.imul(n | 0, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  let h = key ^ Math.imul(k, 0x1b873593);
  h = (h << 13) | (h >>> 19);
  return (Math.imul(h, 5) + 0xe6546b64) | 0;
}

/** Folds a string and its length into a hash state, so that ("ab", "c") and ("a", "bc") differ. */
export function mixString(key: number, text: string): number {
  let h = key;
  const { length } = text;
  for (let i = 0; i < length; i++) h = fold(h, text.charCodeAt(i));
  // Fold the complement of the length, so that it cannot be confused with another character.
  return mixInt(h, ~length);
}

/** A bijection that spreads every bit of a hash state over all 32 bits of the result. */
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
