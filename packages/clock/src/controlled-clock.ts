import type { ClockEvent, EmitFn } from "./clock-events.ts";
import type { Clock, Instant, Millis } from "./clock.ts";
import { createClock } from "./create-clock.ts";
import { InvalidArgumentError } from "./invalid-argument.ts";
import { promiseBarrier } from "./promise-barrier.ts";
import type { TimerHost } from "./timer-host.ts";
import { createTimerQueue, type QueueEntry } from "./timer-queue.ts";

export interface ControlledClockOptions {
  /** The initial wall and monotonic time. Default: 0. */
  readonly initialTime?: number | undefined;
  readonly emit?: EmitFn<ClockEvent> | undefined;
}

/** A clock that stands still until it is told to move. */
export interface ControlledClock extends Clock {
  /**
   * Advances wall and monotonic time by `duration`. Timers fire synchronously at their own due times, earliest first, and in
   * order of registration on a tie.
   */
  advanceBy(duration: number): void;
  /** The same as `advanceBy`. */
  advance(duration: number): void;
  /** Advances until the monotonic time is `monoMs`. Does nothing if it is already there or beyond. */
  advanceTo(monoMs: number): void;
  /** Moves on to the next due time and fires what is due then. Does nothing when no timer is pending. */
  tick(): void;
  /**
   * Sets the wall time forwards or backwards, without affecting monotonic time or its timers. A forward jump fires the deadlines
   * that become due, and a backward jump postpones them.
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

  // Wall and monotonic timers have separate heaps, so that a wall clock jump reorders neither. A shared counter breaks ties.
  const monoTimers = createTimerQueue<ControlledTimer>();
  const wallTimers = createTimerQueue<ControlledTimer>();
  let registrations = 0;

  let monoMs = initialTime;
  // Wall time advances in step with monotonic time from this pair of values, which each jump resets.
  let wallBaseMs = initialTime;
  let monoBaseMs = initialTime;
  /** The cached, frozen result of `now`, valid until time moves. */
  let instant: Instant | undefined;

  function wallMsNow(): number {
    return wallBaseMs + (monoMs - monoBaseMs);
  }

  function now(): Instant {
    instant ??= Object.freeze({ wallMs: wallMsNow() as Millis, monoMs: monoMs as Millis });
    return instant;
  }

  const host: TimerHost<ControlledTimer> = {
    now,
    start(track, atMs, ring) {
      const isOnWall = track === "wall";
      const timer = { due: atMs, tie: registrations++, sequence: 0, place: -1, ring, isOnWall };
      (isOnWall ? wallTimers : monoTimers).push(timer);
      return timer;
    },
    restart(timer, atMs) {
      timer.due = atMs;
      (timer.isOnWall ? wallTimers : monoTimers).push(timer);
    },
    stop(timer) {
      (timer.isOnWall ? wallTimers : monoTimers).remove(timer);
    },
  };

  /** Returns the monotonic time at which a timer is due, given the current wall clock offset. */
  function dueMonoMs(timer: ControlledTimer): number {
    return timer.isOnWall ? monoBaseMs + (timer.due - wallBaseMs) : timer.due;
  }

  function nextTimer(): ControlledTimer | undefined {
    const onMono = monoTimers.peek();
    const onWall = wallTimers.peek();
    if (onMono === undefined || onWall === undefined) return onMono ?? onWall;
    const aheadMs = dueMonoMs(onWall) - onMono.due;
    return aheadMs < 0 || (aheadMs === 0 && onWall.tie < onMono.tie) ? onWall : onMono;
  }

  /** Never moves time backwards, since a callback may have advanced the clock past the next timer's due time. */
  function moveTo(targetMonoMs: number): void {
    if (targetMonoMs <= monoMs) return;
    monoMs = targetMonoMs;
    instant = undefined;
  }

  function runUntil(targetMonoMs: number): void {
    if (targetMonoMs <= monoMs) return;
    emit?.({
      type: "time:advance",
      byMs: targetMonoMs - monoMs,
      fromMono: monoMs,
      toMono: targetMonoMs,
    });
    fireUntil(targetMonoMs);
  }

  function fireUntil(targetMonoMs: number): void {
    for (;;) {
      const timer = nextTimer();
      if (timer === undefined) break;
      const dueMs = dueMonoMs(timer);
      if (dueMs > targetMonoMs) break;
      (timer.isOnWall ? wallTimers : monoTimers).pop();
      moveTo(dueMs);
      timer.ring();
    }
    moveTo(targetMonoMs);
  }

  function advanceBy(duration: number): void {
    if (!Number.isInteger(duration) || duration < 0) {
      const rule = "Time advances by whole milliseconds, never backwards";
      throw new InvalidArgumentError(rule, "duration", duration);
    }
    runUntil(monoMs + duration);
  }

  return {
    ...createClock(host, { emit }),
    now,
    advanceBy,
    advance: advanceBy,
    advanceTo(targetMonoMs) {
      requireFinite(targetMonoMs, "monoMs");
      runUntil(targetMonoMs);
    },
    tick() {
      const timer = nextTimer();
      if (timer === undefined) return;
      const dueMs = dueMonoMs(timer);
      if (dueMs > monoMs) runUntil(dueMs);
      else fireUntil(monoMs);
    },
    jumpWallTime(wallMs) {
      requireFinite(wallMs, "wallMs");
      emit?.({ type: "time:wall_jump", fromWall: wallMsNow(), toWall: wallMs, monoMs });
      wallBaseMs = wallMs;
      monoBaseMs = monoMs;
      instant = undefined;
      for (;;) {
        const timer = wallTimers.peek();
        if (timer === undefined || timer.due > wallMsNow()) break;
        wallTimers.pop();
        timer.ring();
      }
    },
    getPendingTimerCount: () => monoTimers.size + wallTimers.size,
    flush: promiseBarrier,
  };
}
