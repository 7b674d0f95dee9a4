import type { Clock, TimerHandle } from "@phyxius/clock";
import { after, inMicrotask } from "../base/timers.ts";

/** Runs a step function periodically, and also soon after each change. */
export interface Steps {
  begin(everyMs: number): void;
  /** Replaces the step function. The interval stays the same unless `everyMs` is given. */
  take(step: () => void, everyMs?: number): void;
  /** Schedules a step in a microtask, because something has changed. */
  readonly soon: () => void;
  stop(): void;
}

export function createSteps(clock: Clock): Steps {
  let step = (): void => {};
  let periodMs = 0;
  let timer: TimerHandle | null = null;
  let isDue = false;
  let isStopped = false;

  function soon(): void {
    if (isDue || isStopped) return;
    isDue = true;
    inMicrotask(() => {
      isDue = false;
      if (!isStopped) step();
    });
  }

  function tick(): void {
    soon();
    timer = after(clock, periodMs, tick);
  }

  return {
    begin(everyMs) {
      periodMs = everyMs;
      tick();
    },
    take(next, everyMs = periodMs) {
      step = next;
      periodMs = everyMs;
      soon();
    },
    soon,
    stop() {
      isStopped = true;
      timer?.cancel();
    },
  };
}
