/**
 * The TTL of values that never expire. Every record needs an expiry time, so theirs is 1000 years ahead, and
 * any remaining time above 500 years is reported as `Infinity`.
 */
export const FOREVER_MS = 31_557_600_000_000;

/** Converts a TTL that may be `Infinity` into the finite one that a record stores. */
export function recordedTtlMs(ttlMs: number): number {
  return ttlMs === Number.POSITIVE_INFINITY ? FOREVER_MS : ttlMs;
}

/**
 * Converts a record's remaining time for the public API, which reports `Infinity` for values that never
 * expire.
 */
export function publicRemainingMs(remainingMs: number): number {
  return remainingMs > FOREVER_MS / 2 ? Number.POSITIVE_INFINITY : remainingMs;
}

/**
 * Whether a value with this remaining time was written without an expiry, assuming that no clock is wrong by
 * centuries.
 */
export function isEndless(remainingMs: number): boolean {
  return remainingMs > FOREVER_MS / 2 && remainingMs < 2 * FOREVER_MS;
}
