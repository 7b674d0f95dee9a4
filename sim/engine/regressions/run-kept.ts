/**
 * Runs a saved regression plan. This is a separate file so that workers need not load the code that parses
 * plans.
 */
import type { HandSetChoices } from "../kernel/choices.ts";
import type { Plan, PlanRegression } from "../contract/plan.ts";
import type { RunOptions } from "../run/run-options.ts";
import { withTimeToFinish } from "../shrink/time-to-finish.ts";
import { type Failure, isSameFailure, type JudgedRun, judgeRun, savedFailureOf } from "../shrink/failure.ts";
import type { Registry } from "../registry/registry.ts";
import { type Gaps, gapsIn } from "./gaps.ts";
import { variationOf } from "./variations.ts";

/** The failures found by running a saved plan. It is plain data, so that a worker thread can return it. */
export interface KeptRun {
  readonly failures: readonly Failure[];
  readonly choices: HandSetChoices;
  readonly gaps: Gaps;
  /** Which variation of the plan produced this result, or 0 for the plan itself. */
  readonly variation?: number;
}

/**
 * @param options `onRun` is called before each run, with the number of runs so far
 * @throws the error that ends a run, unless the plan was saved for an error of that name
 */
export async function runKept(
  plan: Plan,
  registry: Registry,
  {
    onRun,
    ...options
  }: Pick<RunOptions, "isAborted"> & { readonly onRun?: (doneCount: number) => void } = {},
): Promise<KeptRun> {
  const { outcome, error, failures, variation } = await decisiveRun(plan, (each, number) => {
    onRun?.(number);
    return judgeRun(registry, each, options);
  });
  if (outcome === null) {
    if (error.name !== savedFailureOf(plan)?.invariant) throw error;
    const gaps = { phrases: [], isUntested: false };
    return { failures, choices: { appliedCount: 0, notApplied: [] }, gaps, variation };
  }
  // Do not report fixed choices that went unused in a variation. A variation changes the run on purpose, so
  // they do not indicate that the code has changed.
  const choices = variation > 0 ? { ...outcome.choices, notApplied: [] } : outcome.choices;
  return { failures, choices, gaps: gapsIn(outcome), variation };
}

/** Ranks the outcomes of a regression's runs. The run with the highest rank decides the result. */
const RANK = { untested: 0, passed: 1, failedOtherwise: 2, failed: 3 };

/**
 * Whether checking this saved regression may take more than one run: a rerun with more time, or runs of
 * variations of the plan.
 */
export function hasOtherRuns(plan: Plan): boolean {
  const { regression, trials } = plan;
  if (regression === undefined || trials !== undefined) return false;
  return regression.variations !== undefined || withTimeToFinish(plan) !== plan;
}

/**
 * Runs a regression, then runs it with more time if it was too short, and then runs its variations. Returns
 * the first run that fails, or else the first in which the plan's faults and operations all took place.
 */
export async function decisiveRun(
  plan: Plan,
  runPlan: (plan: Plan, variation: number) => Promise<JudgedRun>,
): Promise<JudgedRun & { readonly plan: Plan; readonly variation: number }> {
  let best = { ...(await runPlan(plan, 0)), plan, variation: 0 };
  const { regression } = plan;
  if (regression === undefined || !hasOtherRuns(plan)) return best;
  let bestRank = rankOf(best, regression);
  const longer = withTimeToFinish(plan);
  const first = bestRank === RANK.untested && longer !== plan ? 0 : 1;
  for (
    let variation = first;
    variation <= (regression.variations ?? 0) && bestRank < RANK.failed;
    variation++
  ) {
    const varied = variation === 0 ? longer : variationOf(longer, variation);
    const judged = await runPlan(varied, variation);
    // Skip a variation in which an event, such as an eviction, ended the violated guarantee (`endedBy`). Such
    // a violation is not a failure.
    if (
      regression.expected === "passes" &&
      judged.outcome?.violations.some(({ endedBy }) => endedBy !== undefined)
    )
      continue;
    const rank = rankOf(judged, regression);
    if (rank > bestRank || variation === 0) [best, bestRank] = [{ ...judged, plan: varied, variation }, rank];
  }
  return best;
}

function rankOf({ outcome, failures }: JudgedRun, regression: PlanRegression): number {
  if (outcome === null) return RANK.failed;
  const own = failures.filter(({ violation }) => violation.invariant === regression.invariant);
  if (own.length === 0) return gapsIn(outcome).isUntested ? RANK.untested : RANK.passed;
  const isWanted = regression.expected === "passes" || own.some((each) => isSameFailure(each, regression));
  return isWanted ? RANK.failed : RANK.failedOtherwise;
}
