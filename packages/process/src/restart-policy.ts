/**
 * Decides whether and when a failed process is restarted. All times are monotonic, so wall clock jumps have
 * no effect.
 */
import type { SupervisionStrategy } from "./types.ts";

export type RestartDecision =
  | { readonly kind: "restart"; readonly attempt: number; readonly delayMs: number }
  | { readonly kind: "giveup"; readonly attempts: number; readonly withinMs: number }
  | { readonly kind: "none" };

export interface RestartPolicy {
  decide(nowMs: number): RestartDecision;
  /**
   * Records when the next incarnation really starts, which may be later than planned if the last one was slow
   * to end.
   */
  begin(nowMs: number): void;
}

export function createRestartPolicy(strategy: SupervisionStrategy, random?: () => number): RestartPolicy {
  const { backoff, maxRestarts } = strategy;
  /**
   * The times of the restart decisions in the current window, oldest first. There are at most
   * `maxRestarts.count`.
   */
  const restartTimesMs: number[] = [];
  let attempt = 0;
  /** When the latest incarnation started or was due to start. Undefined for the first one. */
  let startedMs: number | undefined;

  function delayOf(attemptNumber: number, nowMs: number): number {
    let delayMs = 0;
    if (backoff !== undefined) {
      delayMs = backoff.initial;
      for (let n = 1; n < attemptNumber && delayMs < backoff.max; n++) delayMs *= backoff.factor;
      delayMs = Math.min(delayMs, backoff.max);
      if (backoff.jitter !== undefined && random !== undefined)
        delayMs *= 1 + ((random() * 2 - 1) * backoff.jitter) / 100;
    }
    // Wait at least 1 ms if the process failed within 1 ms of starting, or it could restart forever without
    // time passing.
    const leastMs = startedMs !== undefined && nowMs - startedMs < 1 ? 1 : 0;
    return Math.max(Math.round(delayMs), leastMs);
  }

  return {
    decide(nowMs) {
      if (strategy.type === "none") return { kind: "none" };
      if (maxRestarts !== undefined) {
        while (restartTimesMs.length > 0 && nowMs - (restartTimesMs[0] as number) > maxRestarts.within)
          restartTimesMs.shift();
        if (restartTimesMs.length >= maxRestarts.count)
          return { kind: "giveup", attempts: restartTimesMs.length, withinMs: maxRestarts.within };
        restartTimesMs.push(nowMs);
      }
      // A process that ran for longer than the maximum delay has recovered, so reset the backoff.
      if (startedMs !== undefined && nowMs - startedMs > (backoff?.max ?? 0)) attempt = 0;
      attempt++;
      const delayMs = delayOf(attempt, nowMs);
      startedMs = nowMs + delayMs;
      return { kind: "restart", attempt, delayMs };
    },
    begin(nowMs) {
      startedMs = nowMs;
    },
  };
}
