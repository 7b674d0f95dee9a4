/** Runs a program's timers on its machine's simulated clock. */
import { Timeout, type TimeoutHost, type TimeoutOptions } from "../../../engine/nodejs/timeout.ts";
import { createTimers, type TimerHost, type Timers } from "../../../engine/nodejs/timers.ts";
import { activeWiretap } from "../net/wiretap.ts";
import { type ProgramInstance, nextTurn, runningInstance } from "../program-instance.ts";
import { timerTap } from "./timer-tap.ts";

/**
 * The timer state of each program. A timer belongs to the calling program, even if it uses another program's
 * `setTimeout`, as happens when a program adds a helper such as `Promise.delay` to a shared built-in class.
 */
const hosts = new WeakMap<ProgramInstance, TimerHost>();

export function createInstanceTimers(instance: ProgramInstance): Timers {
  let count = 0;
  const host: TimerHost = {
    ...timeoutHost(instance, false),
    named: new Map(),
    nextId() {
      activeWiretap()?.waits(instance, "timer");
      return ++count;
    },
    nextTurn: (work) => nextTurn(instance, work),
    isIdle: () => instance.isIdle,
    warn: (text, kind) => instance.warn(text, kind),
  };
  hosts.set(instance, host);
  return createTimers(host, () => hosts.get(runningInstance() ?? instance) ?? host);
}

/**
 * Starts one of Node's own timers, such as the idle timeout of a socket. It does not keep the program
 * running.
 */
export function internalTimeout(instance: ProgramInstance, options: TimeoutOptions): Timeout {
  return new Timeout(timeoutHost(instance, true), 0, new Map(), options).unref();
}

function timeoutHost(instance: ProgramInstance, isInternal: boolean): TimeoutHost {
  return {
    hold: (count, kind) => instance.hold(count, kind),
    startTimeout(timeout, ring, context) {
      const { timers } = instance.machine;
      timerTap.active?.(instance, timeout, isInternal);
      timerTap.ofPending?.(instance, timeout, isInternal);
      const dueMs = instance.watch.now().monoMs + timeout._idleTimeout;
      const timer = timers.start("mono", dueMs, () => instance.enter(ring, context));
      const onStop = isInternal ? undefined : timerTap.ofScript?.(instance, timeout);
      return () => {
        onStop?.();
        timers.stop(timer);
      };
    },
  };
}
