/**
 * Tracks the programs' pending timers, which show whether background work remains and when a scheduled job is
 * due.
 */
import { placesByFile } from "../nodejs/program/places.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { type TappedTimer, type TimerTap, timerTap } from "../nodejs/time/timer-tap.ts";
import { framesAbove } from "./user-stack.ts";

export interface PendingTimer {
  readonly machine: string;
  readonly startedUs: number;
  readonly dueUs: number;
  /** True for an unref'd timer that a library started, such as the window of a rate limiter. */
  readonly isHousekeeping: boolean;
  /** The positions in the user's code that started the timer, or empty if its stack was not captured. */
  readonly caller: string;
}

export interface PendingTimers {
  /** Returns the pending timers, earliest first. */
  pending(): PendingTimer[];
  traceCallers(isOn: boolean): void;
}

interface Started extends Pick<PendingTimer, "startedUs" | "caller"> {
  readonly instance: ProgramInstance;
  readonly isOwn: boolean;
}

/**
 * Stacks are captured only for timers of at least this duration, because short timers are common and
 * capturing is slow.
 */
const TRACED_MS_MIN = { always: 31_000, onRequest: 500 };
const SWEEP_SIZE_MIN = 256;
const UNTRACED = { caller: "", isOwn: false };

function callerOf(callee: TimerTap): Pick<Started, "caller" | "isOwn"> {
  const frames = framesAbove(callee).filter((frame) => placesByFile.has(frame.getFileName() ?? ""));
  const own = frames.filter((frame) => frame.getFileName()?.includes("/node_modules/") === false);
  return {
    caller: own.map((frame) => `${frame.getFileName()}:${frame.getPosition()}`).join(),
    isOwn: own.length > 0 && own[0] === frames[0],
  };
}

/** Watches timers while `work` runs. The callers of intervals and of long timers are always traced. */
export async function withPendingTimers<T>(
  isProgram: (machine: string) => boolean,
  nowUs: (instance: ProgramInstance) => number,
  work: (timers: PendingTimers) => Promise<T>,
): Promise<T> {
  const all = new Map<TappedTimer, Started>();
  let [tracesCallers, sweepSize] = [false, SWEEP_SIZE_MIN];
  function sweep(): void {
    for (const [timer, { instance }] of all) if (timer._destroyed || instance.isOver) all.delete(timer);
    sweepSize = Math.max(SWEEP_SIZE_MIN, 2 * all.size);
  }
  const tap: TimerTap = (instance, timer, isInternal) => {
    if (isInternal || !isProgram(instance.machine.id)) return;
    const known = all.get(timer);
    const isTraced =
      timer._repeat !== null || timer._idleTimeout >= TRACED_MS_MIN[tracesCallers ? "onRequest" : "always"];
    const { caller, isOwn } = known ?? (isTraced ? callerOf(tap) : UNTRACED);
    all.set(timer, {
      instance,
      startedUs: nowUs(instance),
      caller: known === undefined ? caller : "",
      isOwn,
    });
    if (all.size > sweepSize) sweep();
  };
  function pending(): PendingTimer[] {
    sweep();
    return Array.from(all, ([timer, { instance, startedUs, caller, isOwn }]) => ({
      machine: instance.machine.id,
      startedUs,
      dueUs: startedUs + timer._idleTimeout * 1000,
      isHousekeeping: !isOwn && !timer.hasRef(),
      caller,
    })).sort((a, b) => a.dueUs - b.dueUs);
  }
  timerTap.ofPending = tap;
  try {
    return await work({ pending, traceCallers: (isOn) => void (tracesCallers = isOn) });
  } finally {
    timerTap.ofPending = null;
  }
}
