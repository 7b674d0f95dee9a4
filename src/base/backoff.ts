import { type Clock, ms, type TimerHandle } from "@phyxius/clock";

export interface BackoffOptions {
  readonly clock: Clock;
  /** The first delay, in whole milliseconds. It has no jitter. */
  readonly firstMs: number;
  /** The maximum delay. Each delay doubles until it reaches this. */
  readonly maxMs: number;
  /**
   * Returns a uniform number in [0, 1). The jitter shortens each later delay by up to half, to spread out
   * retries.
   */
  readonly random: () => number;
}

/**
 * Repeats work with exponential backoff and jitter until it is cancelled (M. Brooker, "Exponential Backoff
 * And Jitter", AWS Architecture Blog, 2015).
 */
export class Backoff implements TimerHandle {
  private readonly options: BackoffOptions;
  private readonly work: () => void;
  private waitMs: number;
  private timer: TimerHandle;

  constructor(options: BackoffOptions, work: () => void) {
    this.options = options;
    this.work = work;
    this.waitMs = options.firstMs;
    this.timer = this.arm(this.waitMs);
  }

  /** Resets the backoff to its first delay, unless it is still at that delay. */
  startAnew(): void {
    const { firstMs } = this.options;
    if (this.waitMs === firstMs) return;
    this.timer.cancel();
    this.waitMs = firstMs;
    this.timer = this.arm(firstMs);
  }

  cancel(): void {
    this.timer.cancel();
  }

  private arm(waitMs: number): TimerHandle {
    return this.options.clock.interval(ms(waitMs), () => this.fire());
  }

  private fire(): void {
    const { firstMs, maxMs, random } = this.options;
    this.timer.cancel();
    this.waitMs = Math.min(this.waitMs * 2, Math.max(firstMs, maxMs));
    this.timer = this.arm(Math.ceil(this.waitMs * (1 - random() / 2)));
    this.work();
  }
}
