/** Repeats a request until it is rejected, to see whether an overlap lets more requests through than a quota or a lockout allows. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { answersOf, hasFailed, inSequence, type Order, sentCallOf } from "../observation.ts";
import type { TrialRunner } from "../trial-runner.ts";
import type { LimitCounts } from "./controls.ts";
import type { PairRuns } from "./pair-runs.ts";

/** Enough for the common limit of 100. */
const REPEATS_MAX = 120;

/** Null if no limit is within reach. @param isFromBoot each count gets a new start */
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

  // The overlap runs between the sequential orders, so that a window that ends meanwhile raises one of their counts too.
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
    // After a 429 the client tries again from another address, which hides a limit for each address.
    const firstAttempt = sentCallOf(site.calls.all.slice(callCount), answer.operation);
    if (!answer.isAccepted || firstAttempt?.answer?.status === "429") return count;
  }
  return null;
}
