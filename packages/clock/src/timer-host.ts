import type { Instant } from "./clock.ts";

/** Whether a timer waits for monotonic or wall time. */
export type Track = "mono" | "wall";

/**
 * The minimum that a clock implementation provides: the time, and one-shot timers. `createClock` builds a
 * full `Clock` from it.
 *
 * `Timer` is the host's own handle type, which is opaque to other code.
 */
export interface TimerHost<Timer> {
  now(): Instant;
  /**
   * Calls `ring` once, when `track` reaches the future time `atMs`, and never before `start` has returned. A
   * wall timer must follow wall clock jumps in both directions.
   */
  start(track: Track, atMs: number, ring: () => void): Timer;
  /** Rearms a timer that has just fired. It keeps its order among timers with the same due time. */
  restart(timer: Timer, atMs: number): void;
  /** Cancels the timer and releases its resources. */
  stop(timer: Timer): void;
  /**
   * Called for a wait whose time has already come, with the clock method that was used. A virtual clock can
   * detect here that a program loops without time passing. If omitted, such waits resolve at once.
   */
  noWait?(by: (...args: never[]) => Promise<void>): Promise<void>;
}
