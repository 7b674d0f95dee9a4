/**
 * Limits a run by CPU time, so that the load of the computer changes no result. Node.js 20 reports CPU time
 * only for the whole process, so it is divided equally among the runs in progress. A blocked run uses none,
 * and is ended by a much longer real-time limit.
 */
import { performance } from "node:perf_hooks";

export interface TimeSpent {
  readonly cpuMs: number;
  readonly wallMs: number;
}

/** The real-time limit is this multiple of the CPU time limit, and at least a minute. */
const WALL_FACTOR = 10;
const WALL_MS_MIN = 60_000;
/**
 * A replay may take this many times the run limit, because that limit is meant for campaign runs, which
 * record no events.
 */
export const RECORDING_FACTOR = 4;
export const LOOK_EVERY_MS = 100;
export const NO_TIME: TimeSpent = { cpuMs: 0, wallMs: 0 };
/**
 * A longer interval between two measurements means that the process was suspended, so it is capped at this.
 */
const PAUSE_MS_MAX = 5000;

function timesOfProcess(): TimeSpent {
  const { user, system } = process.cpuUsage();
  return { cpuMs: (user + system) / 1000, wallMs: performance.now() };
}

/**
 * @returns a function to call regularly, which gives the time that each of `runCount` concurrent runs has
 * spent since the last call
 */
export function createMeter(now: () => TimeSpent = timesOfProcess): (runCount?: number) => TimeSpent {
  let last = now();
  return (runCount = 1) => {
    const before = last;
    last = now();
    const wallMs = Math.min(PAUSE_MS_MAX, last.wallMs - before.wallMs);
    // Cap CPU time at real time, because the process total includes the threads of the garbage collector and
    // the compiler.
    return { cpuMs: Math.min(wallMs, (last.cpuMs - before.cpuMs) / Math.max(1, runCount)), wallMs };
  };
}

export const addTimes = (a: TimeSpent, b: TimeSpent): TimeSpent => ({
  cpuMs: a.cpuMs + b.cpuMs,
  wallMs: a.wallMs + b.wallMs,
});

export interface Overrun {
  /** The limit that was exceeded, such as "60 s of CPU time". */
  readonly limit: string;
  /** True if only the real-time limit was exceeded, so the run was mostly blocked. */
  readonly hasWaited: boolean;
}

export function overrunOf({ cpuMs, wallMs }: TimeSpent, limitMs: number): Overrun | null {
  if (cpuMs > limitMs) return { limit: `${limitMs / 1000} s of CPU time`, hasWaited: false };
  const wallMsMax = Math.max(WALL_MS_MIN, WALL_FACTOR * limitMs);
  return wallMs > wallMsMax ? { limit: `${wallMsMax / 1000} s of real time`, hasWaited: true } : null;
}

/**
 * The summary of a run that exceeded its limit. It has no run-specific details, so it is the same for all
 * such runs.
 */
export const overrunSummary = ({ limit }: Overrun): string =>
  `the run had not ended after ${limit}, the limit of cache-sim`;

/** Advice for a run that exceeded its limit without making progress. */
export const overrunAdvice = ({ hasWaited }: Overrun): string =>
  hasWaited
    ? "it got little CPU time, so something blocks its thread, or this computer is very busy; a longer --run-limit allows more"
    : "something loops without waiting, or the run is very large and needs a longer --run-limit";

export interface RunLimit {
  readonly signal: AbortSignal;
  overrun(): Overrun | null;
  readonly clear: () => void;
}

/**
 * Starts the time limit for one run in another thread. `runCount` is the number of runs that share the
 * process.
 */
export function startRunLimit(limitMs: number, runCount = 1): RunLimit {
  const controller = new AbortController();
  const meter = createMeter();
  let spent = NO_TIME;
  const timer = setInterval(() => {
    spent = addTimes(spent, meter(runCount));
    if (overrunOf(spent, limitMs) === null) return;
    clearInterval(timer);
    controller.abort();
  }, LOOK_EVERY_MS);
  return {
    signal: controller.signal,
    overrun: () => overrunOf(spent, limitMs),
    clear: () => clearInterval(timer),
  };
}
