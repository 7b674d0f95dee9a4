/**
 * The time at which a value expires, for the Redis server. A time to live counts from the start of an operation, so it cannot carry
 * a point in time from one operation to another. The public API has only times to live, so options and entries hold this under a symbol.
 */
import type { OperationOptions } from "./operation-options.ts";

/**
 * Wall time in milliseconds. In the options of a write, and in the `next` of an update, the value expires then, unless its time to live
 * ends earlier: the clock may have been set back. With it, a touch also shortens the time to live: see `PolicyNode.expire`.
 */
export const END = Symbol.for("cache-sim.end");

/** Wall clocks count whole milliseconds, and a remaining time may have been reduced by a monotonic clock. */
const ROUNDING_MS = 2;

/** With these options, the entries of `read` and `updateEntry` have their `END`. */
export const WITH_END = endingAt(Number.POSITIVE_INFINITY);

export function endingAt(endMs: number): OperationOptions {
  return { [END]: endMs } as OperationOptions;
}

export function endIn(holder: (object & { readonly [END]?: number }) | undefined): number | undefined {
  return holder?.[END];
}

/**
 * The time to live with which a write ends at `endMs`. It is never less than 1 ms: a record that ended before it was written could be
 * forgotten before the one that it replaces.
 */
export function ttlUntil(endMs: number, ttlMs: number, startedWallMs: number): number {
  const leftMs = Math.max(1, endMs - startedWallMs);
  return leftMs > ttlMs + ROUNDING_MS ? ttlMs : leftMs;
}

/**
 * The same for an update, whose `ttlMs` counts from `nowMs`, when it was computed. The result counts from the start of the operation,
 * or from now if the clock has been set back before that start, as `TtlClock.endMs` does.
 */
export function updateTtlUntil(
  endMs: number,
  ttlMs: number,
  { startedMs, nowMs, ttlMsMax }: Readonly<Record<"startedMs" | "nowMs" | "ttlMsMax", number>>,
): number {
  const fromMs = Math.min(startedMs, nowMs);
  return ttlUntil(endMs, Math.min(ttlMs + (nowMs - fromMs), Math.max(ttlMs, ttlMsMax)), fromMs);
}
