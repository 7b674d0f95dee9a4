import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";

/** Measures how long peers have left a request unanswered. */
export interface Silence {
  /** How long a peer must fail to respond before it counts as silent. */
  readonly limitMs: number;
  begin(): void;
  noteAsked(): void;
  /** Ends the measurement, because a peer has responded or nothing is awaited any more. */
  end(): void;
  hasLasted(durationMs: number): boolean;
  isOverLimit(): boolean;
  doubleLimit(): void;
  stop(): void;
}

export interface SilenceOptions {
  readonly clock: Clock;
  readonly limitMs: number;
  readonly retryMs: number;
  /** Resends the request, or calls `stop` if it is no longer needed. */
  readonly ask: () => void;
}

/**
 * How many times the timer resends the request, at intervals of `retryMs`. After that, only the background
 * repair process resends it.
 */
const TICKS_MAX = 20;
/**
 * The minimum number of resends before a peer counts as silent. Time alone is not enough, since this process
 * may have been paused.
 */
const ASKED_AGAIN_MIN = 2;

/** Creates a silence timer, which also retries frequently while a peer is not responding. */
export function createSilence({ clock, retryMs, ask, ...options }: SilenceOptions): Silence {
  let since: { readonly monoMs: number; again: number } | null = null;
  let ticks: TimerHandle | null = null;

  function tick(): void {
    if (ticks !== null) return;
    let left = TICKS_MAX;
    ticks = inBackground(clock).interval(ms(retryMs), () => {
      if (left-- === 0) silence.stop();
      else ask();
    });
  }

  function begin(): void {
    since = { monoMs: clock.now().monoMs, again: 0 };
  }

  const silence: Silence & { limitMs: number } = {
    limitMs: options.limitMs,
    begin,
    noteAsked() {
      if (since !== null) since.again++;
    },
    end() {
      since = null;
    },
    hasLasted: (durationMs) => since !== null && clock.now().monoMs - since.monoMs >= durationMs,
    isOverLimit() {
      if (since === null) begin();
      const again = since?.again ?? 0;
      if (again > 0) tick();
      return again >= ASKED_AGAIN_MIN && silence.hasLasted(silence.limitMs);
    },
    doubleLimit() {
      silence.limitMs *= 2;
    },
    stop() {
      ticks?.cancel();
      ticks = null;
    },
  };
  return silence;
}
