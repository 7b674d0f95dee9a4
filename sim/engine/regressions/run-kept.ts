/** Runs a saved regression plan. This is a separate file so that workers need not load the code that parses plans. */
import type { HandSetChoices } from "../kernel/choices.ts";
import type { Violation } from "../contract/invariant.ts";
import type { Plan, PlanRegression } from "../contract/plan.ts";
import type { Outcome } from "../run/outcome.ts";
import { run } from "../run/run.ts";
import type { RunOptions } from "../run/run-options.ts";
import { withTimeToFinish } from "../shrink/time-to-finish.ts";
import { type Fingerprint, fingerprintOf } from "../shrink/signature.ts";
import { matching } from "../shrink/trial.ts";
import { type Registry, optionsFor } from "../registry/registry.ts";
import { type Gaps, gapsIn } from "./gaps.ts";
import { variationOf } from "./variations.ts";

/** The violations found by running a saved plan. It is plain data, so that a worker thread can return it. */
export interface KeptRun {
  readonly broken: readonly { readonly violation: Violation; readonly fingerprint: Fingerprint }[];
  readonly choices: HandSetChoices;
  readonly gaps: Gaps;
  /** Which variation of the plan produced this result, or 0 for the plan itself. */
  readonly variation?: number;
}

/** @param options `onRun` is called before each run, with the number of runs so far */
export async function runKept(
  plan: Plan,
  registry: Registry,
  {
    onRun,
    ...options
  }: Pick<RunOptions, "isAborted"> & { readonly onRun?: (doneCount: number) => void } = {},
): Promise<KeptRun> {
  const { outcome, variation } = await decisiveRun(plan, (each, number) => {
    onRun?.(number);
    return run(each, { ...optionsFor(registry, each), ...options });
  });
  const broken = outcome.violations.map((violation) => {
    return { violation, fingerprint: fingerprintOf(plan.policy, violation, outcome.record.history) };
  });
  // Do not report fixed choices that went unused in a variation. A variation changes the run on purpose, so they do not indicate
  // that the code has changed.
  const choices = variation > 0 ? { ...outcome.choices, notApplied: [] } : outcome.choices;
  return { broken, choices, gaps: gapsIn(outcome), variation };
}

/** Ranks the outcomes of a regression's runs. The run with the highest rank decides the result. */
const RANK = { untested: 0, passed: 1, failedOtherwise: 2, failed: 3 };

/** Whether checking this saved regression may take more than one run: a rerun with more time, or runs of variations of the plan. */
export function hasOtherRuns(plan: Plan): boolean {
  const { regression, trials } = plan;
  if (regression === undefined || trials !== undefined) return false;
  return regression.variations !== undefined || withTimeToFinish(plan) !== plan;
}

/**
 * Runs a regression, then runs it with more time if it was too short, and then runs its variations. Returns the first run that
 * fails, or else the first in which the plan's faults and operations all took place.
 */
export async function decisiveRun(
  plan: Plan,
  runPlan: (plan: Plan, variation: number) => Promise<Outcome>,
): Promise<{ readonly plan: Plan; readonly outcome: Outcome; readonly variation: number }> {
  let best = { plan, outcome: await runPlan(plan, 0), variation: 0 };
  const { regression } = plan;
  if (regression === undefined || !hasOtherRuns(plan)) return best;
  let bestRank = rankOf(best.outcome, regression);
  const longer = withTimeToFinish(plan);
  const first = bestRank === RANK.untested && longer !== plan ? 0 : 1;
  for (
    let variation = first;
    variation <= (regression.variations ?? 0) && bestRank < RANK.failed;
    variation++
  ) {
    const varied = variation === 0 ? longer : variationOf(longer, variation);
    const outcome = await runPlan(varied, variation);
    // Skip a variation in which an event, such as an eviction, ended the violated guarantee (`endedBy`). Such a violation is not
    // a failure.
    if (regression.expected === "passes" && outcome.violations.some(({ endedBy }) => endedBy !== undefined))
      continue;
    const rank = rankOf(outcome, regression);
    if (rank > bestRank || variation === 0) [best, bestRank] = [{ plan: varied, outcome, variation }, rank];
  }
  return best;
}

function rankOf(outcome: Outcome, { invariant, shape, expected }: PlanRegression): number {
  if (!outcome.violations.some((each) => each.invariant === invariant))
    return gapsIn(outcome).isUntested ? RANK.untested : RANK.passed;
  const isWanted =
    expected === "passes" || matching(outcome, { invariant, shape, policy: outcome.plan.policy }) !== null;
  return isWanted ? RANK.failed : RANK.failedOtherwise;
}
