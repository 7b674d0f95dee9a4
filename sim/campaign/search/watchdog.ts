import { DURATION_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";
import type { Control } from "../../engine/threads/control.ts";
import {
  addTimes,
  createMeter,
  NO_TIME,
  type Overrun,
  overrunAdvice,
  overrunOf,
  overrunSummary,
  type TimeSpent,
} from "../../engine/threads/run-limit.ts";
import type { Job } from "../../engine/registry/job.ts";

/**
 * Terminates runs that exceed their time limit. Code that loops without yielding would otherwise block its
 * thread forever.
 */
export interface Watchdog<Work = Job> {
  /**
   * Starts watching a batch in this worker slot. Returns a signal that aborts if one of its runs takes too
   * long.
   */
  watch(slot: number, job: Work): AbortSignal;
  /**
   * Checks the running batches. Call it periodically. Returns runs predicted to exceed their limit, once per
   * batch.
   */
  look(): SlowRun<Work>[];
  /** The reason why the slot's latest batch was terminated, or null if it was not. */
  reasonOf(slot: number): TooLong | null;
}

export interface SlowRun<Work = Job> {
  readonly job: Work;
  /** The run's estimated total CPU time, and its limit. */
  readonly neededMs: number;
  readonly limitMs: number;
}

export interface TooLong {
  /** A description without run-specific details, so that all such runs are grouped together. */
  readonly summary: string;
  readonly advice: string;
}

interface WatchedWork<Work> {
  readonly job: Work;
  readonly controller: AbortController;
  /** The seed that was last seen running. `spent` is the time that it has used since it was first seen. */
  seed: number | null;
  trialTime?: number;
  spent: TimeSpent;
  isReportedSlow: boolean;
  reason: TooLong | null;
}

/** Once a run has used this fraction of its limit, the watchdog predicts whether it will exceed the limit. */
const EARLY = 1 / 3;

/** @param limit the maximum CPU time of a run, in milliseconds */
export function createWatchdog<Work = Job>(
  control: Control,
  slotCount: number,
  limit: number | ((job: Work) => number),
  now?: () => TimeSpent,
): Watchdog<Work> {
  const watched = new Map<number, WatchedWork<Work>>();
  const meter = createMeter(now);
  return {
    watch(slot, job) {
      const controller = new AbortController();
      watched.set(slot, { job, controller, seed: null, spent: NO_TIME, isReportedSlow: false, reason: null });
      return controller.signal;
    },
    look() {
      const spent = meter(control.allProgress().length);
      const slow: SlowRun<Work>[] = [];
      for (let slot = 0; slot < slotCount; slot++) {
        const state = watched.get(slot);
        const running = control.progress(slot);
        if (state === undefined || running === null || state.reason !== null) continue;
        const trialTime = control.trialTime(slot);
        if (running.seed !== state.seed || trialTime !== state.trialTime) {
          Object.assign(state, { seed: running.seed, trialTime, spent: NO_TIME });
          continue;
        }
        state.spent = addTimes(state.spent, spent);
        const { cpuMs } = state.spent;
        const share = Math.min(1, control.share(slot));
        const limitMs = typeof limit === "number" ? limit : limit(state.job);
        const overrun = overrunOf(state.spent, limitMs);
        if (overrun !== null) {
          state.reason = tooLong(overrun, limitMs, share);
          state.controller.abort();
          continue;
        }
        const neededMs = cpuMs / share;
        const isSlow = share > 0 && cpuMs > limitMs * EARLY && neededMs > limitMs * 2;
        if (isSlow && !state.isReportedSlow) slow.push({ job: state.job, neededMs, limitMs });
        state.isReportedSlow ||= isSlow;
      }
      return slow;
    },
    reasonOf: (slot) => watched.get(slot)?.reason ?? null,
  };
}

function tooLong(overrun: Overrun, limitMs: number, share: number): TooLong {
  return {
    summary: overrunSummary(overrun),
    advice:
      share === 0 || overrun.hasWaited
        ? overrunAdvice(overrun)
        : `it had done ${Math.floor(share * 100)}% of its virtual time; ${adviceFor(limitMs / share)}`,
  };
}

/** Says what to do about runs that need this much CPU time. */
export function adviceFor(neededMs: number): string {
  const minutes = Math.ceil(Math.min(neededMs * 1.5, DURATION_MS_MAX) / 60_000);
  return `--run-limit ${minutes}m is long enough, or use fewer machines, fewer operations or shorter phases`;
}
