/**
 * Looks for a second bug beside a known one. A suspect is a seed that fails only with the change. That alone
 * proves nothing, because any edit changes what a seed does, so the verdict comes from new variations of the
 * seed's shrunk plan.
 */
import type { Violation } from "../../../engine/contract/invariant.ts";
import { variationOf } from "../../../engine/regressions/variations.ts";
import { shrink } from "../../../engine/shrink/shrink.ts";
import { withTimeToFinish } from "../../../engine/shrink/time-to-finish.ts";
import type { CandidateRunner } from "../../../engine/shrink/trial.ts";
import type { PlanRunner } from "../../ci/plan-process.ts";
import type { Replayable } from "../../load-replayable.ts";

/**
 * Enough to remove most operations that the failure does not need. A minimal plan would fail only under one
 * exact timing.
 */
const CANDIDATES_MAX = 80;
/**
 * How many variations must fail with the change, while none fails on the base. Significance is not enough:
 * the plan was selected and shrunk on the change's side, so a harmless edit may really fail its variations
 * more often. If it fails them R times as often as the base does, the chance of a false alarm is at most (R /
 * (R + 1)) ** 100, which is under 1% for R = 20.
 */
const FAILURES_NEEDED = 100;
/** The comparison gives up unless each failure comes within this many variations on average. */
const VARIATIONS_PER_FAILURE = 15;

/** Returns the evidence that the plan shows a new bug, or null if there is none. */
export async function examineSuspect(
  { plan, registry }: Replayable,
  invariant: string,
  sides: Readonly<Record<"base" | "change", PlanRunner>>,
  timeMsMax: number,
): Promise<string | null> {
  const isMeant = (each: Violation): boolean => each.invariant === invariant && each.endedBy === undefined;
  // Keep only candidates that the base passes, or shrinking would drift from the new bug to the known one.
  // Reject those that fix the outcomes of random choices, because their variations would not be independent
  // of the selected run.
  const runner: CandidateRunner = async ({ candidate, eventsMax }) => {
    const now = candidate.otherChoices === undefined ? await sides.change(candidate, eventsMax) : null;
    const found = now?.find(isMeant);
    const isNew = found !== undefined && (await sides.base(candidate, eventsMax))?.some(isMeant) === false;
    return { kind: "ran", found: isNew ? found : null, hasPassed: !isNew };
  };
  const options = { registry, isMeant, candidatesMax: CANDIDATES_MAX, timeMsMax, checksDeterminism: false };
  const shrunk = await shrink(plan, options, runner);
  if (shrunk.kind !== "shrunk") return null;
  const longer = withTimeToFinish(shrunk.plan);
  let failedCount = 0;
  for (let number = 1; number <= (failedCount + 1) * VARIATIONS_PER_FAILURE; number++) {
    // Every variation gets a new seed, so that none shares its random choices with the run that was selected
    // for failing.
    const varied = { ...variationOf(longer, number), seed: (plan.seed + number) % 2 ** 30 };
    const before = await sides.base(varied);
    if (before?.some(isMeant) === true) return null;
    if (before !== null && (await sides.change(varied))?.some(isMeant) === true) failedCount++;
    if (failedCount === FAILURES_NEEDED)
      return `seed ${plan.seed} shows a new bug: of ${number} variations of its shrunk plan, ${failedCount} fail with the change and none on the base`;
  }
  return null;
}
