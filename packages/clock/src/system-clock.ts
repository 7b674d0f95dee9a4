import type { ClockEvent, EmitFn } from "./clock-events.ts";
import type { Clock, Instant, Millis } from "./clock.ts";
import { createClock } from "./create-clock.ts";
import { createGiveWay } from "./event-loop.ts";
import { PROCESS_TIME, type ProcessTime } from "./process-time.ts";
import type { Track } from "./timer-host.ts";

export interface SystemClockOptions {
  readonly emit?: EmitFn<ClockEvent> | undefined;
  /**
   * `now` gives the same moment to all that happens in one go, until the event loop goes on. For programs that look at the time
   * many times for every little thing they do.
   */
  readonly standsStill?: boolean | undefined;
  /** For simulators: what the clock finds in place of the time of this process. */
  readonly time?: ProcessTime | undefined;
}

interface SystemTimer {
  readonly track: Track;
  readonly ring: () => void;
  readonly keepsAlive: boolean;
  atMs: number;
  handle: unknown;
}

/** The longest delay `setTimeout` takes; a longer one it would turn into 1 ms. */
const DELAY_MAX_MS = 2_147_483_647;

/** Nobody tells us that the wall time was set, so a deadline looks again this often. */
const WALL_RECHECK_MS = 1_000;

/**
 * The monotonic clock of most systems stands still while the machine sleeps, or while a virtual machine is paused, and the
 * wall clock is put right afterwards. So when the wall moves forward by so much, that time is taken to have passed.
 */
const SLEEP_MS_MIN = 1_000;
const LOOKS_AGAIN = 4;

/** The real clock. */
export function createSystemClock(options: SystemClockOptions = {}): Clock {
  const { time = PROCESS_TIME } = options;
  const originMs = time.monoMs();
  let sleptMs = 0;
  /** What the wall showed more than the monotonic clock of the system when they were looked at last. */
  let aheadMs = time.wallMs() - originMs;

  function now(): Instant {
    let systemMs = time.monoMs();
    let wallMs = time.wallMs();
    // The process may have been held up between the two; hardly ever so often in a row.
    for (let looks = 0; looks < LOOKS_AGAIN && wallMs - systemMs - aheadMs >= SLEEP_MS_MIN; looks++) {
      systemMs = time.monoMs();
      wallMs = time.wallMs();
    }
    const movedMs = wallMs - systemMs - aheadMs;
    aheadMs += movedMs;
    if (movedMs >= SLEEP_MS_MIN) sleptMs += movedMs;
    return { wallMs: wallMs as Millis, monoMs: (systemMs - originMs + sleptMs) as Millis };
  }

  const remainingMs = ({ track, atMs }: SystemTimer) =>
    atMs - (track === "mono" ? now().monoMs : time.wallMs());

  function arm(timer: SystemTimer): void {
    const delayMaxMs = timer.track === "mono" ? DELAY_MAX_MS : WALL_RECHECK_MS;
    // It may be overdue by now, and newer versions of Node warn of a negative delay.
    const delayMs = Math.min(Math.max(0, Math.ceil(remainingMs(timer))), delayMaxMs);
    timer.handle = time.startTimer(check, delayMs, timer, timer.keepsAlive);
  }

  function check(timer: SystemTimer): void {
    timer.handle = undefined;
    // Not yet: the delay was cut, the wall was set back, or `setTimeout`, which rounds, came a little early.
    if (remainingMs(timer) > 0) arm(timer);
    else timer.ring();
  }

  function clockOf(keepsAlive: boolean): Clock {
    return createClock<SystemTimer>(
      {
        now,
        start(track, atMs, ring) {
          const timer: SystemTimer = { track, atMs, ring, keepsAlive, handle: undefined };
          arm(timer);
          return timer;
        },
        restart(timer, atMs) {
          timer.atMs = atMs;
          arm(timer);
        },
        stop(timer) {
          time.stopTimer(timer.handle);
          timer.handle = undefined;
        },
      },
      { emit: options.emit, lateTicks: "skip" },
    );
  }

  let moment: Instant | null = null;
  const forget = (): void => {
    moment = null;
  };

  function nowInOneGo(): Instant {
    if (moment === null) {
      moment = now();
      // After the promises that settle now.
      time.afterPromises(forget);
    }
    return moment;
  }

  const own = {
    giveWay: createGiveWay(time),
    nextTurn: time.nextTurn,
    ...(options.standsStill === true && { now: nowInOneGo }),
  };
  return { ...clockOf(true), ...own, background: { ...clockOf(false), ...own } };
}
