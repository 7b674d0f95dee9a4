/**
 * The timers of one program or script: all that `node:timers` exports, and the global functions of the same
 * names.
 */
import timers from "node:timers";
import { promisify } from "node:util";
import { Hold, Holder } from "./hold.ts";
import { type Callback, DELAY_MS_MAX, Timeout, type TimeoutHost } from "./timeout.ts";
import { createTimerPromises, type TimerPromises } from "./timer-promises.ts";

export interface TimerHost extends TimeoutHost {
  /** The timeouts that were converted to a number, by that number. */
  readonly named: Map<number, Timeout>;
  nextId(): number;
  /**
   * Runs `work` in the next turn of the event loop, in the caller's async context. @returns a function that
   * cancels it
   */
  nextTurn(work: () => void): () => void;
  isIdle(): boolean;
  warn(text: string, kind: string): void;
}

export interface Timers {
  readonly setTimeout: (callback: Callback, delayMs?: unknown, ...args: readonly unknown[]) => Timeout;
  readonly setInterval: (callback: Callback, delayMs?: unknown, ...args: readonly unknown[]) => Timeout;
  readonly setImmediate: (callback: Callback, ...args: readonly unknown[]) => Immediate;
  readonly clearTimeout: (timer?: unknown) => void;
  readonly clearInterval: (timer?: unknown) => void;
  readonly clearImmediate: (immediate?: unknown) => void;
  readonly promises: TimerPromises;
}

export class Immediate extends Holder {
  _destroyed = false;
  protected readonly hold: Hold;
  private readonly callOff: () => void;

  constructor(host: TimerHost, callback: Callback, args: readonly unknown[]) {
    super();
    this.hold = new Hold(host, "Immediate");
    this.hold.begin();
    this.callOff = host.nextTurn(() => {
      // An unreferenced immediate does not run if nothing else keeps the program alive.
      const isTooLate = !this.hold.hasRef && host.isIdle();
      this.hold.end();
      if (isTooLate) return;
      this._destroyed = true;
      Reflect.apply(callback, this, args);
    });
  }

  [Symbol.dispose](): void {
    this.cancel();
  }

  cancel(): void {
    this.callOff();
    this.hold.end();
    this._destroyed = true;
  }
}

/** @param hostOfCaller the host of new timers, if code of another program can call these functions */
export function createTimers(owner: TimerHost, hostOfCaller = (): TimerHost => owner): Timers {
  function begin(
    callback: Callback,
    delayMs: unknown,
    args: readonly unknown[],
    isRepeating: boolean,
  ): Timeout {
    // Let Node throw its own error for an invalid callback.
    if (typeof callback !== "function") timers.setTimeout(callback);
    const host = hostOfCaller();
    if (Number(delayMs) > DELAY_MS_MAX) {
      const used = "Timeout duration was set to 1.";
      host.warn(
        `${Number(delayMs)} does not fit into a 32-bit signed integer.\n${used}`,
        "TimeoutOverflowWarning",
      );
    }
    return new Timeout(host, host.nextId(), host.named, {
      callback,
      delayMs: Number(delayMs),
      args,
      isRepeating,
    });
  }

  function clear(timer: unknown): void {
    if (timer instanceof Timeout) timer.close();
    else if (typeof timer === "number" || typeof timer === "string") owner.named.get(Number(timer))?.close();
  }

  const own: Omit<Timers, "promises"> = {
    setTimeout: (callback, delayMs = 1, ...args) => begin(callback, delayMs, args, false),
    setInterval: (callback, delayMs = 1, ...args) => begin(callback, delayMs, args, true),
    setImmediate(callback, ...args) {
      if (typeof callback !== "function") timers.setImmediate(callback);
      return new Immediate(hostOfCaller(), callback, args);
    },
    clearTimeout: (timer) => clear(timer),
    clearInterval: (timer) => clear(timer),
    clearImmediate(immediate) {
      if (immediate instanceof Immediate) immediate.cancel();
    },
  };
  const promises = createTimerPromises(own);
  Object.defineProperty(own.setTimeout, promisify.custom, { value: promises.setTimeout });
  Object.defineProperty(own.setImmediate, promisify.custom, { value: promises.setImmediate });
  return { ...own, promises };
}
