/** Cancellable one-shot timers. A `Clock` offers only intervals, and promises that cannot be cancelled. */
import { type Clock, ms, type TimerHandle } from "@phyxius/clock";
import type { RunContext } from "@phyxius/effect";

/** Calls back once, after a millisecond at the earliest. */
export function after(clock: Pick<Clock, "interval">, delayMs: number, work: () => void): TimerHandle {
  const timer = clock.interval(ms(Math.max(1, Math.floor(delayMs))), () => {
    timer.cancel();
    work();
  });
  return timer;
}

/** Resolves after the delay, or never if the context ends first. */
export function pause(clock: Pick<Clock, "interval">, context: RunContext, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    const timer = after(clock, delayMs, resolve);
    context.defer(() => timer.cancel());
  });
}

/** Like `queueMicrotask`, which Jest's fake timers hold back. */
export function inMicrotask(work: () => void): void {
  void Promise.resolve().then(work);
}
