/**
 * Tracks the timers of worker threads, so that a thread blocked in `Atomics.wait` can run them itself, ahead
 * of the simulator.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import type { MachineTimers } from "../../../engine/world/clocks/machine-clock.ts";
import type { MachineEnv } from "../../../engine/world/machines/machine-env.ts";
import type { ProgramInstance } from "../program-instance.ts";

export interface ThreadTimer {
  /** The owning thread's view of the machine, which also identifies the thread. */
  readonly machine: MachineEnv;
  readonly dueMs: number;
  run(): void;
}

/**
 * The pending thread timers of each process, keyed by its main thread, in the order in which they were set.
 */
const pending = new WeakMap<ProgramInstance, Map<object, ThreadTimer>>();

export function createThreadMachine(mainThread: ProgramInstance): MachineEnv {
  const { timers } = mainThread.machine;
  const all = memoized(pending, mainThread, () => new Map());
  const own: MachineTimers = {
    ...timers,
    start(track, dueMs, fire) {
      const timer = timers.start(track, dueMs, () => {
        all.delete(timer);
        fire();
      });
      const run = (): void => {
        own.stop(timer);
        fire();
      };
      all.set(timer, { machine, dueMs, run });
      return timer;
    },
    stop(timer) {
      all.delete(timer);
      timers.stop(timer);
    },
  };
  const machine = Object.create(mainThread.machine, { timers: { value: own } }) as MachineEnv;
  return machine;
}

/** Returns the earliest timer among the threads that are not blocked. */
export function nextThreadTimer(
  mainThread: ProgramInstance,
  blocked: ReadonlySet<MachineEnv>,
): ThreadTimer | null {
  let next: ThreadTimer | null = null;
  for (const timer of pending.get(mainThread)?.values() ?? []) {
    if (!blocked.has(timer.machine) && timer.dueMs < (next?.dueMs ?? Infinity)) next = timer;
  }
  return next;
}
