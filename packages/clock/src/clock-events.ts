import type { Instant } from "./clock.ts";

/**
 * The events that a clock passes to its `emit` hook. They are types rather than interfaces, to fit
 * `Record<string, unknown>`.
 */
export type ClockEvent =
  | { type: "time:sleep:start"; durationMs: number; at: Instant }
  | { type: "time:sleep:end"; durationMs: number; actualMs: number; at: Instant }
  | { type: "time:deadline:start"; targetMs: number; delayMs: number; at: Instant }
  /**
   * Emitted when a deadline is reached. The type is `time:deadline:err` if the wall clock was already past
   * the target, by `driftMs`.
   */
  | {
      type: "time:deadline:ok" | "time:deadline:err";
      targetMs: number;
      actualMs: number;
      driftMs: number;
      at: Instant;
    }
  | { type: "time:interval:set"; intervalMs: number; at: Instant }
  /** Emitted before each callback. `tick` counts from 1. */
  | { type: "time:interval:tick"; intervalMs: number; tick: number; at: Instant }
  | { type: "time:interval:error"; intervalMs: number; tick: number; error: unknown; at: Instant }
  | { type: "time:interval:cancel"; intervalMs: number; ticks: number; at: Instant }
  /** Emitted by controlled clocks only, before the timers that the advance fires. */
  | { type: "time:advance"; byMs: number; fromMono: number; toMono: number }
  /**
   * Emitted by controlled clocks only, when the wall time jumps, and before any deadlines that become due
   * through the jump fire.
   */
  | { type: "time:wall_jump"; fromWall: number; toWall: number; monoMs: number };

/** An event hook. It should not throw, because its error propagates to the code that caused the event. */
export type EmitFn<Event = unknown> = (event: Event) => void;
