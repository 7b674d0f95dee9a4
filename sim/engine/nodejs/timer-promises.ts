/**
 * Implements `node:timers/promises` on virtual timers. Invalid arguments and aborts go to Node's own
 * functions, for their errors.
 */
import real from "node:timers/promises";

interface WaitOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

export interface TimerPromises {
  readonly setTimeout: <T>(delayMs?: number, value?: T, options?: WaitOptions) => Promise<T>;
  readonly setImmediate: <T>(value?: T, options?: WaitOptions) => Promise<T>;
  readonly setInterval: <T>(delayMs?: number, value?: T, options?: WaitOptions) => AsyncGenerator<T, void>;
  readonly scheduler: {
    readonly wait: (delayMs: number, options?: WaitOptions) => Promise<void>;
    readonly yield: () => Promise<void>;
  };
}

interface Waiting {
  unref(): unknown;
}

interface Timers {
  readonly setTimeout: (done: () => void, delayMs?: number) => Waiting;
  readonly setInterval: (ring: () => void, delayMs?: number) => Waiting & { close(): unknown };
  readonly setImmediate: (done: () => void) => Waiting;
  readonly clearTimeout: (waiting: Waiting) => void;
  readonly clearImmediate: (waiting: Waiting) => void;
}

export function createTimerPromises(timers: Timers): TimerPromises {
  function wait<T>(
    value: T,
    options: WaitOptions,
    begin: (done: () => void) => Waiting,
    end: (waiting: Waiting) => void,
  ): Promise<T> {
    const { signal, ref = true } = options;
    return new Promise((resolve) => {
      const waiting = begin(() => {
        signal?.removeEventListener("abort", abort);
        resolve(value);
      });
      function abort(): void {
        end(waiting);
        resolve(abortError(signal));
      }
      if (!ref) waiting.unref();
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  const own: Pick<TimerPromises, "setTimeout" | "setImmediate"> = {
    setTimeout: <T>(delayMs?: number, value?: T, options: WaitOptions = {}): Promise<T> =>
      isUsual(options, delayMs)
        ? wait(value as T, options, (done) => timers.setTimeout(done, delayMs), timers.clearTimeout)
        : real.setTimeout(delayMs, value, options),
    setImmediate: <T>(value?: T, options: WaitOptions = {}): Promise<T> =>
      isUsual(options)
        ? wait(value as T, options, timers.setImmediate, timers.clearImmediate)
        : real.setImmediate(value, options),
  };

  async function* interval<T>(
    delayMs?: number,
    value?: T,
    options: WaitOptions = {},
  ): AsyncGenerator<T, void> {
    const { signal, ref = true } = options;
    if (!isUsual(options, delayMs)) await real.setTimeout(delayMs, value, options);
    let ticks = 0;
    let wake = (): void => {};
    const ring = (): void => {
      ticks++;
      wake();
    };
    const abort = (): void => wake();
    const timer = timers.setInterval(ring, delayMs);
    if (!ref) timer.unref();
    signal?.addEventListener("abort", abort, { once: true });
    try {
      for (;;) {
        if (signal?.aborted === true) await abortError(signal);
        for (; ticks > 0; ticks--) yield value as T;
        if (signal?.aborted !== true) await new Promise<void>((resolve) => (wake = resolve));
      }
    } finally {
      timer.close();
      signal?.removeEventListener("abort", abort);
    }
  }

  return {
    ...own,
    setInterval: interval,
    scheduler: Object.assign(Object.create(Object.getPrototypeOf(real.scheduler) as object), {
      wait: (delayMs: number, options?: WaitOptions) => own.setTimeout(delayMs, undefined, options),
      yield: () => own.setImmediate(),
    }) as TimerPromises["scheduler"],
  };
}

/**
 * Whether the arguments are valid and not yet aborted. Otherwise Node's own function rejects at once, without
 * starting a real timer.
 */
function isUsual(options: WaitOptions, delayMs?: number): boolean {
  if (delayMs !== undefined && typeof delayMs !== "number") return false;
  if (typeof options !== "object" || options === null) return false;
  const { signal, ref } = options;
  if (ref !== undefined && typeof ref !== "boolean") return false;
  return signal === undefined || (signal instanceof AbortSignal && !signal.aborted);
}

function abortError(signal: AbortSignal | undefined): Promise<never> {
  return real.setImmediate(undefined, signal === undefined ? {} : { signal }) as Promise<never>;
}
