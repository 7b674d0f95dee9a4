/** A hook through which the built-in checks and the fault search observe programs' timers. */
import type { ProgramInstance } from "../program-instance.ts";

export interface TappedTimer {
  /** True once the timer has fired or been cleared. */
  readonly _destroyed: boolean;
  readonly _idleTimeout: number;
  readonly _repeat: number | null;
  /** Null once the timer has been cleared. */
  readonly _onTimeout: object | null;
  hasRef(): boolean;
}

/**
 * Called whenever a timer starts or restarts.
 *
 * @param isInternal true for Node's internal timers, such as a socket's idle timeout
 */
export type TimerTap = (instance: ProgramInstance, timer: TappedTimer, isInternal: boolean) => void;

interface TimerTaps extends Record<"active" | "ofPending", TimerTap | null> {
  /** Sees only a program's own timers. Returns a function that is called if the timer is stopped. */
  ofScript: ((instance: ProgramInstance, timer: TappedTimer) => () => void) | null;
}

export const timerTap: TimerTaps = { active: null, ofPending: null, ofScript: null };
