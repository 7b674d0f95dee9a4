import { performance } from "node:perf_hooks";
import { DURATION_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";
import type { Control } from "../../engine/threads/control.ts";
import type { Job } from "../../engine/registry/job.ts";

/**
 * Ends runs that take far too long. A subject that loops without waiting would otherwise block its thread
 * forever.
 */
export interface Watchdog<Work = Job> {
  /**
   * Watches a batch that begins in the slot. @returns a signal that is aborted if one of its runs takes too
   * long
   */
  watch(slot: number, job: Work): AbortSignal;
  /**
   * Call this from time to time.
   *
   * @returns runs that will take too long, at most one for each batch
   */
  look(): SlowRun<Work>[];
  /** Why the latest batch of the slot was ended. Null if it was not. */
  reasonOf(slot: number): TooLong | null;
}

export interface SlowRun<Work = Job> {
  readonly job: Work;
  /** The real time that the run will take, roughly, and its limit. */
  readonly neededMs: number;
  readonly limitMs: number;
}

export interface TooLong {
  /** The same text for all such runs. */
  readonly summary: string;
  readonly advice: string;
}

interface Watched<Work> {
  readonly job: Work;
  readonly controller: AbortController;
  /** The seed that was last seen running, and when it was first seen. */
  seed: number | null;
  sinceMs: number;
  isReportedSlow: boolean;
  reason: TooLong | null;
}

/** After this part of the limit, the watchdog can predict whether a run will exceed it. */
const EARLY = 1 / 3;

/** @param limitMs the time limit of a run, in real time */
export function createWatchdog<Work = Job>(
  control: Control,
  slotCount: number,
  limitMs: number,
  now: () => number = () => performance.now(),
): Watchdog<Work> {
  const watched = new Map<number, Watched<Work>>();
  return {
    watch(slot, job) {
      const controller = new AbortController();
      const sinceMs = now();
      watched.set(slot, { job, controller, seed: null, sinceMs, isReportedSlow: false, reason: null });
      return controller.signal;
    },
    look() {
      const nowMs = now();
      const slow: SlowRun<Work>[] = [];
      for (let slot = 0; slot < slotCount; slot++) {
        const state = watched.get(slot);
        const running = control.progress(slot);
        if (state === undefined || running === null || state.reason !== null) continue;
        if (running.seed !== state.seed) {
          Object.assign(state, { seed: running.seed, sinceMs: nowMs });
          continue;
        }
        const elapsedMs = nowMs - state.sinceMs;
        const share = Math.min(1, control.share(slot));
        if (elapsedMs > limitMs) {
          state.reason = tooLong(limitMs, share);
          state.controller.abort();
          continue;
        }
        const neededMs = elapsedMs / share;
        const isSlow = share > 0 && elapsedMs > limitMs * EARLY && neededMs > limitMs * 2;
        if (isSlow && !state.isReportedSlow) slow.push({ job: state.job, neededMs, limitMs });
        state.isReportedSlow ||= isSlow;
      }
      return slow;
    },
    reasonOf: (slot) => watched.get(slot)?.reason ?? null,
  };
}

function tooLong(limitMs: number, share: number): TooLong {
  return {
    summary: `the run had not ended after ${limitMs / 1000} s of real time, and was stopped`,
    advice:
      share === 0
        ? "something loops without waiting, or the run is very large and needs a longer --run-limit"
        : `it had done ${Math.floor(share * 100)}% of its virtual time; ${adviceFor(limitMs / share)}`,
  };
}

/** Says what to do about runs that need this much real time. */
export function adviceFor(neededMs: number): string {
  const minutes = Math.ceil(Math.min(neededMs * 1.5, DURATION_MS_MAX) / 60_000);
  return `--run-limit ${minutes}m is long enough, or take fewer machines, fewer operations or shorter phases`;
}
