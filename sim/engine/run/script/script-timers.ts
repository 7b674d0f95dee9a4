/** Implements Node's timers and `process.nextTick` on a script's event loop. */
import { callSubstitute, guardUse } from "../../kernel/guard.ts";
import { queueTick } from "../../kernel/quiescence.ts";
import type { Callback, Timeout } from "../../nodejs/timeout.ts";
import { createTimers, type Timers } from "../../nodejs/timers.ts";
import type { ScriptLoop, ScriptStep } from "./script-loop.ts";

/** A script may also clear a real timer by its id, so virtual timer ids start far above the real ones. */
const FIRST_ID = 2_000_000_000;
/** Each `setImmediate` advances virtual time, so that a polling loop built on it makes progress. */
const IMMEDIATE_MS = 0.001;
/** After this many immediates, each one takes longer, so that a polling loop does not exhaust `stepsMax`. */
const BUSY = { immediates: 1000, immediateMs: 0.1 };

export function scriptTimers(loop: ScriptLoop): Timers {
  const firstSteps = new WeakMap<Timeout, ScriptStep>();
  let immediateCount = 0;
  let lastId = FIRST_ID;
  return createTimers({
    named: new Map(),
    nextId: () => ++lastId,
    hold() {},
    isIdle: () => false,
    warn: (text, kind) => process.emitWarning(text, kind),
    nextTurn(work) {
      const delayMs = ++immediateCount > BUSY.immediates ? BUSY.immediateMs : IMMEDIATE_MS;
      return loop.setTimer("setImmediate()", callSubstitute, delayMs, work);
    },
    startTimeout(timeout, ring, context) {
      const { _idleTimeout: delayMs, _repeat: repeatMs } = timeout;
      const first = firstSteps.get(timeout);
      const step =
        first === undefined
          ? loop.begin(`${repeatMs === null ? "setTimeout" : "setInterval"}(${delayMs} ms)`, callSubstitute)
          : loop.reopen(first);
      firstSteps.set(timeout, step);
      step.isRepeating = repeatMs !== null;
      step.isBackground = () => !timeout.hasRef();
      return loop.startTimer(step, delayMs, () => context.runInAsyncScope(ring));
    },
  });
}

export function scriptNextTick(loop: ScriptLoop): (callback: Callback, ...args: unknown[]) => void {
  return (callback, ...args) => {
    // oxlint-disable-next-line no-restricted-properties -- Node.js throws its own error.
    if (typeof callback !== "function") process.nextTick(callback);
    queueTick(() => loop.attempt(() => callback(...args)));
  };
}

/**
 * Vitest assigns the real `process.nextTick` whenever it reports to its main process, and restores the guard
 * late or never. The kernel would not wait for ticks then, so assignments are ignored during a script.
 *
 * @returns a function that allows them again
 */
export function pinNextTick(): () => void {
  const before = Object.getOwnPropertyDescriptor(process, "nextTick") as PropertyDescriptor;
  const nextTick: unknown = Reflect.get(process, "nextTick");
  Object.defineProperty(process, "nextTick", { get: () => nextTick, set() {} });
  guardUse(process, "nextTick", "process.nextTick").install();
  return () => void Object.defineProperty(process, "nextTick", before);
}
