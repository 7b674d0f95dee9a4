/**
 * The limit of one run counts CPU time, so that other programs on a busy computer change no result. Node.js 20 knows it only for the
 * whole process, so the runs in progress share it equally. A run that waits uses none, and is ended by a much longer limit of real time.
 */
import { performance } from "node:perf_hooks";

export interface Times {
  readonly cpuMs: number;
  readonly wallMs: number;
}

/** The limit of real time is so many times that of CPU time, and at least a minute. */
const WALL_FACTOR = 10;
const WALL_MS_MIN = 60_000;
export const LOOK_EVERY_MS = 100;
export const NO_TIME: Times = { cpuMs: 0, wallMs: 0 };
/** After a longer time between two looks, this process has been suspended. */
const PAUSE_MS_MAX = 5000;

function timesOfProcess(): Times {
  const { user, system } = process.cpuUsage();
  return { cpuMs: (user + system) / 1000, wallMs: performance.now() };
}

/** @returns a function to call regularly, which gives what each of so many runs has spent since its last call */
export function createMeter(now: () => Times = timesOfProcess): (runCount?: number) => Times {
  let last = now();
  return (runCount = 1) => {
    const before = last;
    last = now();
    const wallMs = Math.min(PAUSE_MS_MAX, last.wallMs - before.wallMs);
    // The garbage collector and the compiler have threads of their own.
    return { cpuMs: Math.min(wallMs, (last.cpuMs - before.cpuMs) / Math.max(1, runCount)), wallMs };
  };
}

export const addTimes = (a: Times, b: Times): Times => ({
  cpuMs: a.cpuMs + b.cpuMs,
  wallMs: a.wallMs + b.wallMs,
});

export interface Overrun {
  /** As in "60 s of CPU time". */
  readonly limit: string;
  /** Only the limit of real time is over. */
  readonly hasWaited: boolean;
}

export function overrunOf({ cpuMs, wallMs }: Times, limitMs: number): Overrun | null {
  if (cpuMs > limitMs) return { limit: `${limitMs / 1000} s of CPU time`, hasWaited: false };
  const wallMsMax = Math.max(WALL_MS_MIN, WALL_FACTOR * limitMs);
  return wallMs > wallMsMax ? { limit: `${wallMsMax / 1000} s of real time`, hasWaited: true } : null;
}

/** The same text for all such runs. */
export const overrunSummary = ({ limit }: Overrun): string =>
  `the run had not ended after ${limit}, the limit of cache-sim`;

/** For a run that shows no progress. */
export const overrunAdvice = ({ hasWaited }: Overrun): string =>
  hasWaited
    ? "it got little CPU time, so something blocks its thread, or this computer is very busy; a longer --run-limit allows more"
    : "something loops without waiting, or the run is very large and needs a longer --run-limit";

export interface RunLimit {
  readonly signal: AbortSignal;
  /** Null until the signal is aborted. */
  overrun(): Overrun | null;
  readonly clear: () => void;
}

/** For one run in another thread, which begins now. @param runCount how many run at once */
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
