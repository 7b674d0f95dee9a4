/** The timers of one instance: all that `node:timers` exports, and the global functions of the same names. */
import timers from "node:timers";
import { promisify } from "node:util";
import { Hold } from "../hold.ts";
import { activeWiretap } from "../net/wiretap.ts";
import { type ProgramInstance, nextTurn, runningInstance } from "../program-instance.ts";
import { type Callback, DELAY_MS_MAX, Timeout } from "./timeout.ts";
import { createTimerPromises, type TimerPromises } from "./timer-promises.ts";

export interface InstanceTimers {
  readonly setTimeout: (callback: Callback, delayMs?: unknown, ...args: readonly unknown[]) => Timeout;
  readonly setInterval: (callback: Callback, delayMs?: unknown, ...args: readonly unknown[]) => Timeout;
  readonly setImmediate: (callback: Callback, ...args: readonly unknown[]) => Immediate;
  readonly clearTimeout: (timer?: unknown) => void;
  readonly clearInterval: (timer?: unknown) => void;
  readonly clearImmediate: (immediate?: unknown) => void;
  readonly promises: TimerPromises;
}

/** What `setImmediate` returns. */
class Immediate {
  _destroyed = false;
  private readonly hold: Hold;
  private readonly callOff: () => void;

  constructor(instance: ProgramInstance, callback: Callback, args: readonly unknown[]) {
    this.hold = new Hold(instance, "Immediate");
    this.hold.begin();
    this.callOff = nextTurn(instance, () => {
      // A program that nothing else keeps alive ends before.
      const isTooLate = !this.hold.hasRef && instance.isIdle;
      this.hold.end();
      if (isTooLate) return;
      this._destroyed = true;
      Reflect.apply(callback, this, args);
    });
  }

  ref(): this {
    this.hold.hasRef = true;
    return this;
  }

  unref(): this {
    this.hold.hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.hold.hasRef;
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

interface Starters {
  begin(callback: Callback, delayMs: unknown, args: readonly unknown[], isRepeating: boolean): Timeout;
  immediate(callback: Callback, args: readonly unknown[]): Immediate;
}

/**
 * Timers belong to the instance that calls, though the function may be another's: what one program adds to a class of the language, as
 * some do with `Promise.delay`, all find there.
 */
const starters = new WeakMap<ProgramInstance, Starters>();

/** @param warn as `process.emitWarning` */
export function createTimers(
  instance: ProgramInstance,
  warn: (text: string, kind: string) => void,
): InstanceTimers {
  const named = new Map<number, Timeout>();
  let count = 0;

  function begin(
    callback: Callback,
    delayMs: unknown,
    args: readonly unknown[],
    isRepeating: boolean,
  ): Timeout {
    // Node says what is wrong, in its own words.
    if (typeof callback !== "function") timers.setTimeout(callback);
    if (Number(delayMs) > DELAY_MS_MAX) {
      const used = "Timeout duration was set to 1.";
      warn(
        `${Number(delayMs)} does not fit into a 32-bit signed integer.\n${used}`,
        "TimeoutOverflowWarning",
      );
    }
    activeWiretap()?.waits(instance, "timer");
    return new Timeout(instance, ++count, named, { callback, delayMs: Number(delayMs), args, isRepeating });
  }

  function clear(timer: unknown): void {
    if (timer instanceof Timeout) timer.close();
    else if (typeof timer === "number" || typeof timer === "string") named.get(Number(timer))?.close();
  }

  const ofInstance: Starters = {
    begin,
    immediate: (callback, args) => new Immediate(instance, callback, args),
  };
  starters.set(instance, ofInstance);
  function ofCaller(): Starters {
    const caller = runningInstance();
    return caller === instance || caller === null ? ofInstance : (starters.get(caller) ?? ofInstance);
  }

  const own: Omit<InstanceTimers, "promises"> = {
    setTimeout: (callback, delayMs = 1, ...args) => ofCaller().begin(callback, delayMs, args, false),
    setInterval: (callback, delayMs = 1, ...args) => ofCaller().begin(callback, delayMs, args, true),
    setImmediate(callback, ...args) {
      if (typeof callback !== "function") timers.setImmediate(callback);
      return ofCaller().immediate(callback, args);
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
