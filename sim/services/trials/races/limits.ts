/**
 * Repeats a request until it is rejected, to see whether an overlap lets more requests through than a quota
 * or a lockout allows.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { answersOf, hasFailed, inSequence, type Order, sentCallOf } from "../observation.ts";
import type { TrialRunner } from "../trial-runner.ts";
import type { LimitCounts } from "./controls.ts";
import type { PairRuns } from "./pair-runs.ts";

/** The maximum number of repeats: enough for the common limit of 100 requests. */
const REPEATS_MAX = 120;

/**
 * Counts the requests accepted before a limit. Null if none is reached. @param isFromBoot whether to restart
 * for each count
 */
export async function countToLimit(
  runner: TrialRunner,
  runs: PairRuns,
  overlap: Order,
  isFromBoot: boolean,
): Promise<Omit<LimitCounts, "difference"> | null> {
  async function countAfter(order: Order): Promise<number | null> {
    if (isFromBoot) runner.requireFresh();
    const repeats: (number | null)[] = [];
    const seen = await runs.observe(order, {
      followUp: async () =>
        void repeats.push(await repeatUntilRejected(runner, runs.requests[0] as PlanOperation)),
    });
    const count = repeats.at(-1) ?? null;
    return count === null || !seen.isAsOrdered
      ? null
      : count + answersOf(seen).filter(({ isAccepted }) => isAccepted).length;
  }

  // Test the race between the two sequential orders, so that a rate limit reset also raises one of their
  // counts.
  const counts: number[] = [];
  for (const order of [inSequence(0, 1), overlap, inSequence(1, 0)]) {
    const count = await countAfter(order);
    if (count === null) return null;
    counts.push(count);
  }
  const [first, countWithOverlap, last] = counts as [number, number, number];
  return { countWithOverlap, countInSequence: Math.max(first, last) };
}

/** @returns how often it was accepted, or null if it fails or is never rejected */
async function repeatUntilRejected(
  { requester, site }: TrialRunner,
  request: PlanOperation,
): Promise<number | null> {
  for (let count = 0; count < REPEATS_MAX; count++) {
    const callCount = site.calls.all.length;
    const [answer] = await requester.answersTo([requester.send(request, "A", 0)], 0);
    if (answer === undefined || hasFailed(answer)) return null;
    // Check the request's first attempt, since after a 429 the client retries from another address, hiding a
    // per-address limit.
    const firstAttempt = sentCallOf(site.calls.all.slice(callCount), answer.operation);
    if (!answer.isAccepted || firstAttempt?.answer?.status === "429") return count;
  }
  return null;
}
