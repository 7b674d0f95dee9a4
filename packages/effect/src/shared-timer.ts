/**
 * One timer for all operations that get the same deadline at the same instant, such as requests that arrive
 * in one event loop turn.
 */
import type { Clock, TimerHandle } from "@phyxius/clock";
import { startTimer, type Waiter } from "@phyxius/clock/one-shot-timer";

export class SharedTimer implements Waiter {
  private readonly clock: Clock;
  private readonly startedMs: number;
  private readonly durationMs: number;
  private readonly timer: TimerHandle;
  /** A slot becomes undefined when its waiter leaves. */
  private readonly waiters: (Waiter | undefined)[] = [];
  private waiting = 0;

  constructor(clock: Clock, startedMs: number, durationMs: number) {
    this.clock = clock;
    this.startedMs = startedMs;
    this.durationMs = durationMs;
    this.timer = startTimer(clock, durationMs, this);
  }

  fits(clock: Clock, startedMs: number, durationMs: number): boolean {
    return (
      this.waiting > 0 &&
      this.startedMs === startedMs &&
      this.durationMs === durationMs &&
      this.clock === clock
    );
  }

  join(waiter: Waiter): number {
    this.waiting++;
    return this.waiters.push(waiter) - 1;
  }

  /** Removes a waiter. Safe to call at any time, and more than once. */
  leave(place: number): void {
    if (this.waiters[place] === undefined) return;
    this.waiters[place] = undefined;
    if (--this.waiting === 0) this.timer.cancel();
  }

  onDue(): void {
    for (const [place, waiter] of this.waiters.entries()) {
      this.leave(place);
      waiter?.onDue();
    }
  }
}
