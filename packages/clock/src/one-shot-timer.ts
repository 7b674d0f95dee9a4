/**
 * A cancellable one-shot timer for any clock.
 *
 * `Clock.sleep` cannot be cancelled, so an abandoned wait would remain as a pending timer. An interval that
 * cancels itself at its first tick avoids that.
 */
import type { Clock, Millis, TimerHandle } from "./clock.ts";

/**
 * The target of a timer. It is an object rather than a callback, which saves a closure for callers that are
 * objects already.
 */
export interface Waiter {
  onDue(): void;
}

/**
 * Calls `waiter.onDue()` once, after `durationMs` rounded up to a whole millisecond, and at least 1. Returns
 * a handle to cancel it.
 */
export function startTimer(clock: Clock, durationMs: number, waiter: Waiter): TimerHandle {
  const wholeMs = Math.max(1, Math.ceil(durationMs)) as Millis;
  if (typeof clock.interval !== "function") return startUncancellable(clock, wholeMs, waiter);
  const handle = clock.interval(wholeMs, () => {
    handle.cancel();
    waiter.onDue();
  });
  return handle;
}

/**
 * The fallback for a clock that has only `sleep`. Cancelling leaves the timer pending, but suppresses the
 * callback.
 */
function startUncancellable(clock: Clock, wholeMs: Millis, waiter: Waiter): TimerHandle {
  let isLive = true;
  void clock.sleep(wholeMs).then(() => {
    if (isLive) waiter.onDue();
  });
  return {
    cancel() {
      isLive = false;
    },
  };
}
