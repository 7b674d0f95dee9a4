/**
 * Values without an end. Records always have one, so theirs lies a thousand years ahead, and whatever is left of more than
 * half of that is reported as no end at all.
 */
export const FOREVER_MS = 31_557_600_000_000;

/** What a time to live becomes in a record, where `Infinity` is allowed. */
export function recordedTtlMs(ttlMs: number): number {
  return ttlMs === Number.POSITIVE_INFINITY ? FOREVER_MS : ttlMs;
}

/** What is notified of the time that a record has left. */
export function publicRemainingMs(remainingMs: number): number {
  return remainingMs > FOREVER_MS / 2 ? Number.POSITIVE_INFINITY : remainingMs;
}

/** Whether a value that has so much left was written without an end, as clocks are that are not wrong by ages. */
export function isEndless(remainingMs: number): boolean {
  return remainingMs > FOREVER_MS / 2 && remainingMs < 2 * FOREVER_MS;
}
