/**
 * Absolute expiry times, for the Redis server. A TTL counts from the start of an operation, so it cannot
 * carry an exact time from one operation to the next. The public API has only TTLs, so options and entries
 * hold the absolute time under a symbol.
 */
import type { OperationOptions } from "./operation-options.ts";

/**
 * The property that holds an absolute expiry time, in wall clock milliseconds. In write options and in an
 * update's `next`, it makes the value expire at that time, or earlier if the TTL ends first because the clock
 * was set back. With this property, a touch can also shorten the TTL: see `PolicyNode.expire`.
 */
export const END = Symbol.for("cache-sim.end");

/**
 * Tolerance for rounding: wall clocks count whole milliseconds, while remaining times may come from a
 * monotonic clock.
 */
const ROUNDING_MS = 2;

/**
 * Options that make `read` and `updateEntry` include each entry's absolute expiry time, under the `END`
 * symbol.
 */
export const WITH_END = endingAt(Number.POSITIVE_INFINITY);

export function endingAt(endMs: number): OperationOptions {
  return { [END]: endMs } as OperationOptions;
}

export function endIn(holder: (object & { readonly [END]?: number }) | undefined): number | undefined {
  return holder?.[END];
}

/**
 * Returns the TTL that makes a write expire at `endMs`. It is at least 1 ms, because a record that expired
 * before it was written could be dropped earlier than the record that it replaces.
 */
export function ttlUntil(endMs: number, ttlMs: number, startedWallMs: number): number {
  const leftMs = Math.max(1, endMs - startedWallMs);
  return leftMs > ttlMs + ROUNDING_MS ? ttlMs : leftMs;
}

/**
 * Like `ttlUntil`, for an update whose `ttlMs` was computed at `nowMs`. As in `TtlClock.endMs`, the result
 * counts from the start of the operation, or from now if the clock has been set back to before that start.
 */
export function updateTtlUntil(
  endMs: number,
  ttlMs: number,
  { startedMs, nowMs, ttlMsMax }: Readonly<Record<"startedMs" | "nowMs" | "ttlMsMax", number>>,
): number {
  const fromMs = Math.min(startedMs, nowMs);
  return ttlUntil(endMs, Math.min(ttlMs + (nowMs - fromMs), Math.max(ttlMs, ttlMsMax)), fromMs);
}
