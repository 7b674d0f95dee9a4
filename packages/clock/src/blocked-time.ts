import type { ProcessTime } from "./process-time.ts";

const HEARTBEAT_MS = 10;
/** At most this much of the gap between two heartbeats counts as running time. */
const GAP_MS_MAX = 20;
/** The limit after a late heartbeat. It is higher, so that timeouts still fire in an overloaded process. */
const REPEATED_GAP_MS_MAX = 100;

/**
 * Measures for how long the event loop was blocked or the process frozen, from the lateness of a heartbeat.
 * The heartbeat runs only while the measurement is in use, and does not keep the process alive.
 */
export class BlockedTime {
  /** The number of pending timers that depend on the measurement. */
  timerCount = 0;
  private readonly time: ProcessTime;
  private readonly monoMs: () => number;
  /** The time of the last heartbeat, or null while it is stopped. */
  private beatMs: number | null = null;
  private totalAtBeatMs = 0;
  private gapMsMax = GAP_MS_MAX;
  private wasRead = false;

  constructor(time: ProcessTime, monoMs: () => number) {
    this.time = time;
    this.monoMs = monoMs;
  }

  /** The total, including a block that the heartbeat has not seen yet, since sockets may run first. */
  totalMsAt(nowMs: number): number {
    this.wasRead = true;
    this.beatMs ??= this.scheduleBeat(nowMs);
    return this.totalAtBeatMs + Math.max(0, nowMs - this.beatMs - this.gapMsMax);
  }

  private scheduleBeat(nowMs: number): number {
    this.time.startTimer(this.beat, HEARTBEAT_MS, nowMs, false);
    return nowMs;
  }

  private readonly beat = (previousMs: number): void => {
    const nowMs = this.monoMs();
    const isInUse = this.wasRead || this.timerCount > 0;
    this.totalAtBeatMs = this.totalMsAt(nowMs);
    this.gapMsMax = isInUse && nowMs - previousMs > GAP_MS_MAX ? REPEATED_GAP_MS_MAX : GAP_MS_MAX;
    this.wasRead = false;
    this.beatMs = isInUse ? this.scheduleBeat(nowMs) : null;
  };
}
