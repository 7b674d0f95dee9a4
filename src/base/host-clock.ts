/**
 * The default clock of a node, which keeps working when a test installs the fake timers of Vitest or Jest.
 *
 * The node shows the fake time, so that the test can expire values and deadlines. But operations also wait
 * for turns of the event loop and for short pauses, which the test cannot know of. So each fake timer has a
 * real one beside it, and the first of the two fires. That also saves the timers that `useRealTimers` drops.
 */
// oxlint-disable no-restricted-imports, no-restricted-globals, typescript/unbound-method
import {
  clearTimeout as clearRealTimeout,
  setImmediate as setRealImmediate,
  setTimeout as setRealTimeout,
} from "node:timers";
import { type Clock, createSystemClock, PROCESS_TIME, type ProcessTime } from "@phyxius/clock";

export function createHostClock(): Clock {
  const nextTurn = PROCESS_TIME.nextTurn && inNextTurn;
  return createSystemClock({
    time: { ...PROCESS_TIME, monoMs: createMonoMs(), startTimer, stopTimer, nextTurn },
  });
}

/** Like `setImmediate`, but does not wait for a test to advance its fake timers. */
export function inNextTurn(callback: () => void): void {
  (typeof setImmediate === "undefined" || isFake(setImmediate) ? setRealImmediate : setImmediate)(callback);
}

/** Longer than the steps of fake timers that advance by themselves. */
const STANDSTILL_MS = 100;

/** Resolves to whether fake timers hold the time still. Returns null if none are installed. */
export function detectStandstill(): Promise<boolean> | null {
  if (!isFake(setTimeout)) return null;
  const beforeMs = PROCESS_TIME.monoMs();
  return new Promise((resolve) => {
    setRealTimeout(() => resolve(PROCESS_TIME.monoMs() === beforeMs), STANDSTILL_MS);
  });
}

/** Vitest, Jest and Sinon mark their fakes with `clock`. Jest's legacy fakes are mock functions. */
function isFake(timerFunction: object): boolean {
  return "clock" in timerFunction || "_isMockFunction" in timerFunction;
}

/** Each installation of fake timers has its own origin of monotonic time. This hides the jumps. */
function createMonoMs(): () => number {
  let source = performance.now;
  let lastMs = PROCESS_TIME.monoMs();
  let offsetMs = 0;
  return () => {
    // The global is a getter, so read it only once.
    const current = performance;
    const nowMs = current.now();
    if (current.now !== source) {
      source = current.now;
      offsetMs = lastMs - nowMs;
    }
    return (lastMs = nowMs + offsetMs);
  };
}

const startTimer: ProcessTime["startTimer"] = (ring, delayMs, argument, keepsAlive) => {
  if (!isFake(setTimeout)) return PROCESS_TIME.startTimer(ring, delayMs, argument, keepsAlive);
  const clearFakeTimeout = clearTimeout;
  const fake = PROCESS_TIME.startTimer(fire, delayMs, false, keepsAlive) as NodeJS.Timeout;
  const real = setRealTimeout(fire, delayMs, true);
  if (!keepsAlive) real.unref();

  function cancel(): void {
    clearFakeTimeout(fake);
    clearRealTimeout(real);
  }

  function fire(isForced: boolean): void {
    cancel();
    ring(argument, isForced);
  }

  return cancel;
};

function stopTimer(handle: unknown): void {
  if (typeof handle === "function") handle();
  // The timer was started before the fakes were installed, and they cannot cancel it.
  else if (isFake(clearTimeout)) clearRealTimeout(handle as NodeJS.Timeout | undefined);
  else PROCESS_TIME.stopTimer(handle);
}
