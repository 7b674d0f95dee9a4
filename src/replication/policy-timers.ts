/** The timers of a policy. They end when the node stops, and do not keep its process alive. */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";

/**
 * Timers for a replication policy. Delays and periods are rounded down to whole milliseconds, with a minimum
 * of 1 ms.
 */
export interface PolicyTimers {
  after(delayMs: number, work: () => void): TimerHandle;
  every(periodMs: number, work: () => void): TimerHandle;
  /**
   * Calls back without a delay, after the input that is ready now has been handled. That is the moment to
   * send a batch.
   */
  soon(work: () => void): void;
}

export class NodeTimers implements PolicyTimers {
  private readonly clock: Clock;
  private running: Set<TimerHandle> | null = null;
  private isStopped = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  after(delayMs: number, work: () => void): TimerHandle {
    const timer = this.every(delayMs, () => {
      timer.cancel();
      work();
    });
    return timer;
  }

  every(periodMs: number, work: () => void): TimerHandle {
    if (this.isStopped) return { cancel() {} };
    const running = (this.running ??= new Set());
    const timer = inBackground(this.clock).interval(ms(Math.max(1, Math.floor(periodMs))), work);
    running.add(timer);
    return {
      cancel() {
        running.delete(timer);
        timer.cancel();
      },
    };
  }

  soon(work: () => void): void {
    const run = (): void => {
      if (!this.isStopped) work();
    };
    if (this.clock.nextTurn === undefined) void Promise.resolve().then(run);
    else this.clock.nextTurn(run);
  }

  stop(): void {
    this.isStopped = true;
    for (const timer of this.running ?? []) timer.cancel();
  }
}
