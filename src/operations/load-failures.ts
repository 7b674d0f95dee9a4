/** Remembers which loads have failed, so that their source is left alone for a while. */
import type { Clock } from "@phyxius/clock";
import { LoadError } from "../base/errors.ts";
import { SIZES } from "../base/sizes.ts";
import { lastingKeyOf } from "../base/key-names.ts";

export interface LoadFailures {
  /** @param keepMs for how long anybody may ask for it */
  note(key: string, error: Error, keepMs: number): void;
  /** What the key failed with, if that is less than `pauseMs` ago. */
  recent(key: string, pauseMs: number): Failure | null;
  forget(key: string): void;
  /** How many it remembers beyond its limit. */
  readonly excess: () => number;
}

export interface Failure {
  readonly error: Error;
  readonly agoMs: number;
}

interface Noted {
  readonly error: Error;
  readonly atMs: number;
  readonly untilMs: number;
}

/** @param failuresMax of more, the newest are kept */
export function createLoadFailures(
  clock: Pick<Clock, "now">,
  failuresMax: number = SIZES.failedLoads,
): LoadFailures {
  /** The oldest first. A source does not recover when its namespace is cleared, or when nobody knows whether it was. */
  const failures = new Map<string, Noted>();

  function dropOld(nowMs: number): void {
    for (const [key, { untilMs }] of failures) {
      if (nowMs < untilMs && failures.size <= failuresMax) return;
      failures.delete(key);
    }
  }

  return {
    note(full, error, keepMs) {
      const key = lastingKeyOf(full);
      const atMs = clock.now().monoMs;
      failures.delete(key);
      failures.set(key, { error, atMs, untilMs: atMs + keepMs });
      dropOld(atMs);
    },
    recent(key, pauseMs) {
      const failure = failures.size === 0 ? undefined : failures.get(lastingKeyOf(key));
      if (failure === undefined) return null;
      const agoMs = clock.now().monoMs - failure.atMs;
      return agoMs < pauseMs ? { error: failure.error, agoMs } : null;
    },
    forget(key) {
      if (failures.size > 0) failures.delete(lastingKeyOf(key));
    },
    excess: () => Math.max(0, failures.size - failuresMax),
  };
}

/** The error of a call that comes during the pause. */
export function refuseForNow({ error, agoMs }: Failure, pauseMs: number): LoadError {
  const leftMs = Math.ceil(pauseMs - agoMs);
  return new LoadError(`${error.message}; it is asked again in ${leftMs} ms (pauseMs)`, error.cause);
}
