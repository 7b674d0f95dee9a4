import {
  type Clock,
  createClock,
  type Instant,
  type Millis,
  type TimerHost,
  type Track,
} from "@phyxius/clock";
import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import { finalize, mixInt } from "../../kernel/mix.ts";
import type { HardwareClock } from "./hardware-clock.ts";
import type { Processor } from "../machines/processor.ts";

/** The default wall time at the start of a run: 2026-01-01T00:00:00Z. */
export const WALL_START_MS = 1_767_225_600_000;

/** How long clocks freeze if the plan asks for it. */
const STILL_US = 1000;

export interface ClockOwner {
  readonly lane: number;
  readonly isAlive: boolean;
  readonly hardware: HardwareClock;
  /** The hardware clock's monotonic reading when this incarnation started. */
  readonly monoStartUs: number;
  readonly processor: Processor;
  reportError(error: unknown): void;
  /** Counts an action attempted by an incarnation that has already ended. */
  countGhost(): void;
}

/** A node in the circular list of pending timers, which is in the order in which they were set. */
interface RingLink {
  before: RingLink;
  after: RingLink;
}

/**
 * One-shot timers, like those of an operating system. The timers of a busy machine fire when it is free
 * again.
 */
export interface MachineTimers extends TimerHost<MachineTimer> {
  /** The number of pending timers. */
  count(): number;
  /** The wall time at the start of the run. */
  readonly startMs: number;
}

class MachineTimer implements RingLink {
  // The fields use `declare` and are assigned in the constructor, because V8 is slower at defining class
  // fields.
  declare before: RingLink;
  declare after: RingLink;
  declare readonly track: Track;
  declare trackUs: number;
  declare readonly fire: () => void;
  /**
   * The kernel event that will fire the timer, either at its due time or when the busy machine becomes free.
   */
  declare scheduled: Scheduled | null;

  constructor(track: Track, trackUs: number, fire: () => void) {
    this.before = this;
    this.after = this;
    this.track = track;
    this.trackUs = trackUs;
    this.fire = fire;
    this.scheduled = null;
  }

  linkBefore(next: RingLink): void {
    this.before = next.before;
    this.after = next;
    next.before.after = this;
    next.before = this;
  }

  unlink(): void {
    this.before.after = this.after;
    this.after.before = this.before;
    this.before = this;
    this.after = this;
  }
}

/**
 * The time and the timers of one incarnation of a machine. Timers are kernel events in the machine's lane, so
 * a crash drops all of them. Both tracks show fractions of a millisecond, so an expiry that is a microsecond
 * early can be detected.
 *
 * Timers follow the machine's own time: a machine whose clock runs slow sleeps longer. When the clock is set
 * or its rate changes, all timers are rescheduled, and those that are due fire at once. A timer on a fast
 * clock may fire a microsecond late, because the kernel counts whole microseconds, but never early.
 *
 * @param stillFromUs the virtual time from which the clock freezes for `STILL_US`, after which it catches up
 * @param startMs the wall time at the start of the run
 */
export function createMachineTimers(
  kernel: Kernel,
  owner: ClockOwner,
  stillFromUs = Number.POSITIVE_INFINITY,
  startMs = WALL_START_MS,
): MachineTimers {
  const { hardware, processor, lane, monoStartUs } = owner;
  // The sentinel of the list of pending timers. A Set's internal tables would keep these short-lived objects
  // in memory.
  const waiting = new MachineTimer("mono", 0, () => {});
  const { now, forget } = createReader(kernel, owner, stillFromUs, startMs);

  function dueUs({ track, trackUs }: MachineTimer): number {
    const us = hardware.isTrue ? trackUs : hardware.dueUs(track, trackUs);
    return isStill(us, stillFromUs) ? stillFromUs + STILL_US : us;
  }

  function arm(timer: MachineTimer): void {
    // The timers of an incarnation that has ended never fire.
    if (!owner.isAlive) {
      owner.countGhost();
      return;
    }
    timer.linkBefore(waiting);
    const us = dueUs(timer);
    if (kernel.isTracing) kernel.traceRequest(`sets a timer for ${Math.max(0, us - kernel.nowUs) / 1000} ms`);
    const cause = kernel.cause.afterTimer(lane);
    timer.scheduled = kernel.schedule(us, tieAt(lane, us), lane, cause, timer.fire);
  }

  function fire(timer: MachineTimer, ring: () => void): void {
    timer.unlink();
    if (processor.isFree) ring();
    else timer.scheduled = processor.enterTimer(ring) ?? timer.scheduled;
  }

  function rescheduleAll(): void {
    forget();
    if (!owner.isAlive) return;
    for (let link = waiting.after; link !== waiting; link = link.after) {
      const timer = link as MachineTimer;
      const us = dueUs(timer);
      kernel.reschedule(timer.scheduled as Scheduled, us, tieAt(lane, us));
    }
  }

  hardware.onChange = rescheduleAll;
  return {
    count() {
      let count = 0;
      for (let link = waiting.after; link !== waiting; link = link.after) count++;
      return count;
    },
    startMs,
    now,
    noWait: (caller) => kernel.goOn(caller),
    start(track, atMs, ring) {
      const trackUs =
        track === "wall" ? Math.round((atMs - startMs) * 1000) : Math.round(atMs * 1000) + monoStartUs;
      const timer: MachineTimer = new MachineTimer(track, trackUs, () => fire(timer, ring));
      arm(timer);
      return timer;
    },
    restart(timer, atMs) {
      timer.trackUs = Math.round(atMs * 1000) + monoStartUs;
      arm(timer);
    },
    stop(timer) {
      timer.unlink();
      if (timer.scheduled !== null) processor.cancel(timer.scheduled);
    },
  };
}

function isStill(us: number, stillFromUs: number): boolean {
  return us > stillFromUs && us < stillFromUs + STILL_US;
}

/** Reads the two clocks of an incarnation. Call `forget` after the hardware clock has changed. */
function createReader(
  kernel: Kernel,
  { hardware, processor, lane, monoStartUs }: ClockOwner,
  stillFromUs: number,
  startMs: number,
): { readonly now: () => Instant; readonly forget: () => void } {
  let shown: Instant | null = null;
  let shownAtUs = kernel.nowUs;
  let lateCount = 0;

  const shownUs = (us: number): number => (isStill(us, stillFromUs) ? stillFromUs : us);

  function now(): Instant {
    const { interrupted } = processor;
    if (interrupted !== null && interrupted.untilUs === kernel.nowUs) return lateNow(interrupted.fromUs);
    const nowUs = shownUs(kernel.nowUs);
    if (shown === null || nowUs !== shownAtUs) {
      shownAtUs = nowUs;
      shown = instantAt(nowUs, nowUs);
    }
    return shown;
  }

  /**
   * Reads the clocks in an event that began at `fromUs` and takes effect now. In half of the readings, up to
   * half of the event's time passes between the monotonic clock and the wall clock. Each clock still
   * shows a time between the event's input and its output, so a real process could see the same.
   */
  function lateNow(fromUs: number): Instant {
    const monoAtUs = Math.max(fromUs, shownAtUs);
    const choice = finalize(mixInt(mixInt(lane, kernel.nowUs), lateCount++));
    const wantedUs = choice % 2 === 0 ? 0 : (choice >>> 1) % Math.ceil((kernel.nowUs - fromUs + 1) / 2);
    const pauseUs = Math.min(wantedUs, kernel.nowUs - monoAtUs);
    shown = null;
    shownAtUs = monoAtUs + pauseUs;
    return instantAt(shownUs(monoAtUs), shownUs(shownAtUs));
  }

  function instantAt(monoAtUs: number, wallAtUs: number): Instant {
    const wallUs = hardware.isTrue ? wallAtUs : hardware.wallUs() - (kernel.nowUs - wallAtUs);
    const monoUs = hardware.isTrue ? monoAtUs : hardware.monoUsAt(monoAtUs);
    return {
      wallMs: (startMs + wallUs / 1000) as Millis,
      monoMs: ((monoUs - monoStartUs) / 1000) as Millis,
    };
  }

  return { now, forget: () => void (shown = null) };
}

/**
 * The tie-breaker for a due time. One machine's timers fire in the order in which they were set, and machines
 * in random order.
 */
function tieAt(lane: number, us: number): number {
  return mixInt(lane, us);
}

/**
 * Creates the `Clock` of one incarnation. As with the system clock, an interval keeps its cadence, and a tick
 * is skipped while the previous tick's callback is still running.
 */
export function createMachineClock(timers: MachineTimers, owner: ClockOwner): Clock {
  const clock = createClock(timers, {
    lateTicks: "skip",
    emit(event) {
      if (event.type === "time:interval:error") owner.reportError(event.error);
    },
  });
  return owner.processor.hasCosts
    ? Object.assign(clock, { nextTurn: (work: () => void) => afterQueue(owner, work) })
    : clock;
}

/**
 * Queues a function behind the input that is waiting for the processor, as `setImmediate` does. This lets
 * batches grow under load.
 */
function afterQueue(owner: ClockOwner, work: () => void): void {
  const guarded = (): void => {
    try {
      work();
    } catch (error) {
      owner.reportError(error);
    }
  };
  void Promise.resolve().then(() => owner.isAlive && owner.processor.enter(guarded));
}
