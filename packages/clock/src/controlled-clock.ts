import type { ClockEvent, EmitFn } from "./clock-events.ts";
import type { Clock, Instant, Millis } from "./clock.ts";
import { createClock } from "./create-clock.ts";
import { InvalidArgumentError } from "./invalid-argument.ts";
import { promiseBarrier } from "./promise-barrier.ts";
import type { TimerHost, Track } from "./timer-host.ts";
import { createTimerQueue, type QueueEntry } from "./timer-queue.ts";

export interface ControlledClockOptions {
  /** The initial wall and monotonic time. Default: 0. */
  readonly initialTime?: number | undefined;
  readonly emit?: EmitFn<ClockEvent> | undefined;
}

/** A clock that stands still until it is told to move. */
export interface ControlledClock extends Clock {
  /**
   * Advances wall and monotonic time by `duration`. Timers fire synchronously at their own due times,
   * earliest first, and in order of registration on a tie.
   */
  advanceBy(duration: number): void;
  /** The same as `advanceBy`. */
  advance(duration: number): void;
  /** Advances until the monotonic time is `monoMs`. Does nothing if it is already there or beyond. */
  advanceTo(monoMs: number): void;
  /** Moves on to the next due time and fires what is due then. Does nothing when no timer is pending. */
  tick(): void;
  /**
   * Sets the wall time forwards or backwards, without affecting monotonic time or its timers. A forward jump
   * fires the deadlines that become due, and a backward jump postpones them.
   */
  jumpWallTime(wallMs: number): void;
  /** Counts the pending sleeps, deadlines and intervals. */
  getPendingTimerCount(): number;
  /** Resolves when all pending promise callbacks have run, including any that they trigger. */
  flush(): Promise<void>;
}

interface ControlledTimer extends QueueEntry {
  readonly ring: () => void;
  readonly isOnWall: boolean;
}

function requireFinite(value: number, argument: string): void {
  if (!Number.isFinite(value)) {
    throw new InvalidArgumentError("A point of time must be finite milliseconds", argument, value);
  }
}

export function createControlledClock(options: number | ControlledClockOptions = {}): ControlledClock {
  if (typeof options !== "number" && (typeof options !== "object" || options === null)) {
    throw new InvalidArgumentError("A start time or an object of options is needed", "options", options);
  }
  const { initialTime = 0, emit } = typeof options === "number" ? { initialTime: options } : options;
  requireFinite(initialTime, typeof options === "number" ? "initialTime" : "options.initialTime");
  const time = new ControlledTime(initialTime, emit);

  return {
    ...createClock(time, { emit }),
    now: () => time.now(),
    advanceBy: (duration) => time.advanceBy(duration),
    advance: (duration) => time.advanceBy(duration),
    advanceTo(targetMonoMs) {
      requireFinite(targetMonoMs, "monoMs");
      time.runUntil(targetMonoMs);
    },
    tick: () => time.tick(),
    jumpWallTime: (wallMs) => time.jumpWallTime(wallMs),
    getPendingTimerCount: () => time.countPending(),
    flush: promiseBarrier,
  };
}

class ControlledTime implements TimerHost<ControlledTimer> {
  private readonly emit: EmitFn<ClockEvent> | undefined;
  // Wall and monotonic timers have separate heaps, so that a wall clock jump reorders neither. A shared
  // counter breaks ties.
  private readonly monoTimers = createTimerQueue<ControlledTimer>();
  private readonly wallTimers = createTimerQueue<ControlledTimer>();
  private registrations = 0;
  private monoMs: number;
  // Wall time advances in step with monotonic time from this pair of values, which each jump resets.
  private wallBaseMs: number;
  private monoBaseMs: number;
  /** The cached, frozen result of `now`, valid until time moves. */
  private instant: Instant | undefined;

  constructor(initialTime: number, emit: EmitFn<ClockEvent> | undefined) {
    this.emit = emit;
    this.monoMs = initialTime;
    this.wallBaseMs = initialTime;
    this.monoBaseMs = initialTime;
  }

  now(): Instant {
    this.instant ??= Object.freeze({ wallMs: this.wallMsNow() as Millis, monoMs: this.monoMs as Millis });
    return this.instant;
  }

  runUntil(targetMonoMs: number): void {
    if (targetMonoMs <= this.monoMs) return;
    this.emit?.({
      type: "time:advance",
      byMs: targetMonoMs - this.monoMs,
      fromMono: this.monoMs,
      toMono: targetMonoMs,
    });
    this.fireUntil(targetMonoMs);
  }

  advanceBy(duration: number): void {
    if (!Number.isInteger(duration) || duration < 0) {
      const rule = "Time advances by whole milliseconds, never backwards";
      throw new InvalidArgumentError(rule, "duration", duration);
    }
    this.runUntil(this.monoMs + duration);
  }

  tick(): void {
    const timer = this.nextTimer();
    if (timer === undefined) return;
    const dueMs = this.dueMonoMs(timer);
    if (dueMs > this.monoMs) this.runUntil(dueMs);
    else this.fireUntil(this.monoMs);
  }

  jumpWallTime(wallMs: number): void {
    requireFinite(wallMs, "wallMs");
    this.emit?.({ type: "time:wall_jump", fromWall: this.wallMsNow(), toWall: wallMs, monoMs: this.monoMs });
    this.wallBaseMs = wallMs;
    this.monoBaseMs = this.monoMs;
    this.instant = undefined;
    for (;;) {
      const timer = this.wallTimers.peek();
      if (timer === undefined || timer.due > this.wallMsNow()) break;
      this.wallTimers.pop();
      timer.ring();
    }
  }

  countPending(): number {
    return this.monoTimers.size + this.wallTimers.size;
  }

  start(track: Track, atMs: number, ring: () => void): ControlledTimer {
    const isOnWall = track === "wall";
    const timer = { due: atMs, tie: this.registrations++, sequence: 0, place: -1, ring, isOnWall };
    (isOnWall ? this.wallTimers : this.monoTimers).push(timer);
    return timer;
  }

  restart(timer: ControlledTimer, atMs: number): void {
    timer.due = atMs;
    (timer.isOnWall ? this.wallTimers : this.monoTimers).push(timer);
  }

  stop(timer: ControlledTimer): void {
    (timer.isOnWall ? this.wallTimers : this.monoTimers).remove(timer);
  }

  private wallMsNow(): number {
    return this.wallBaseMs + (this.monoMs - this.monoBaseMs);
  }

  private dueMonoMs(timer: ControlledTimer): number {
    return timer.isOnWall ? this.monoBaseMs + (timer.due - this.wallBaseMs) : timer.due;
  }

  private nextTimer(): ControlledTimer | undefined {
    const onMono = this.monoTimers.peek();
    const onWall = this.wallTimers.peek();
    if (onMono === undefined || onWall === undefined) return onMono ?? onWall;
    const aheadMs = this.dueMonoMs(onWall) - onMono.due;
    return aheadMs < 0 || (aheadMs === 0 && onWall.tie < onMono.tie) ? onWall : onMono;
  }

  /**
   * Never moves time backwards, since a callback may have advanced the clock past the next timer's due time.
   */
  private moveTo(targetMonoMs: number): void {
    if (targetMonoMs <= this.monoMs) return;
    this.monoMs = targetMonoMs;
    this.instant = undefined;
  }

  private fireUntil(targetMonoMs: number): void {
    for (;;) {
      const timer = this.nextTimer();
      if (timer === undefined) break;
      const dueMs = this.dueMonoMs(timer);
      if (dueMs > targetMonoMs) break;
      (timer.isOnWall ? this.wallTimers : this.monoTimers).pop();
      this.moveTo(dueMs);
      timer.ring();
    }
    this.moveTo(targetMonoMs);
  }
}
