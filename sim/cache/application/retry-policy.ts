import { backoffMsBefore, type Retries } from "../../engine/contract/application.ts";
import type { Draw } from "../../engine/kernel/draw.ts";

/** The size of the retry budget's token bucket, which starts full. */
const BURST = 10;
/** Tokens are counted in millionths, so that ten times 10% is exactly one retry. */
const TOKEN = 1_000_000;

/** Decides whether and when one client repeats a failed request. */
export interface RetryPolicy {
  noteRequest(): void;
  /** Returns the delay before the next attempt, or null if the request must not be retried. */
  pauseUs(request: string, attempts: number): number | null;
}

/** @param burstScale multiplies the size of the bucket, which always holds at least two retries */
export function createRetryPolicy(retries: Retries, draw: Draw, burstScale = 1): RetryPolicy {
  const { count, jitter, budget } = retries;
  const tokensMax = Math.max(2, BURST * burstScale) * TOKEN;
  let tokens = tokensMax;
  return {
    noteRequest() {
      if (budget !== undefined) tokens = Math.min(tokensMax, tokens + Math.round(budget * TOKEN));
    },
    pauseUs(request, attempts) {
      if (attempts > count || tokens < TOKEN) return null;
      if (budget !== undefined) tokens -= TOKEN;
      const share = 1 - jitter * draw.at(request).at(attempts).uniform("jitter");
      return Math.round(1000 * backoffMsBefore(attempts, retries) * share);
    },
  };
}
