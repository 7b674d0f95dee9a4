import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";

export interface Ticker {
  start(): void;
  stop(): void;
}

/** @param work runs one round, and returns false when nothing is left to do */
export function createTicker(clock: Clock, periodMs: number, work: () => boolean): Ticker {
  let timer: TimerHandle | null = null;

  function stop(): void {
    timer?.cancel();
    timer = null;
  }

  return {
    start() {
      timer ??= inBackground(clock).interval(ms(periodMs), () => {
        if (!work()) stop();
      });
    },
    stop,
  };
}
