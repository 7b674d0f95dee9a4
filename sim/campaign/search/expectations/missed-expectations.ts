import { figureText } from "../../../engine/check/measures/expectations.ts";
import type { ProblemKind } from "../tally.ts";
import type { ExpectationTally, WorstRun } from "./expectation-tally.ts";
import { type JudgedExpectation, judgeExpectation } from "./judge-expectation.ts";

/**
 * Which bounds can be judged: only per-run bounds ("runs"), or also those over all runs together ("whole").
 */
export type JudgedScope = "runs" | "whole";

/**
 * Returns the missed bounds, each with the run that exceeds it the most.
 *
 * @param all the total run count and first seed, which are reported for a bound that no run measured
 */
export function missedExpectations(
  expectations: readonly ExpectationTally[],
  scope: JudgedScope,
  all: Pick<ProblemKind<string>, "seedCount" | "seed"> = { seedCount: 0, seed: 0 },
): ProblemKind<string>[] {
  return expectations.flatMap((tally) => {
    const judged = judgeExpectation(tally);
    if (judged.verdict === "met") return [];
    if (scope === "runs" && (judged.verdict === "unmeasured" || judged.expectation.measure.isOfRun !== true))
      return [];
    const { bound, worst, beyondCount } = tally;
    return [
      {
        name: bound,
        ...(worst === null ? all : { seedCount: beyondCount, seed: worst.seed }),
        example: sentence(tally, judged, worst),
      },
    ];
  });
}

function sentence(
  { bound, measuredCount, beyondCount }: ExpectationTally,
  { expectation: { measure }, value }: JudgedExpectation,
  worst: WorstRun | null,
): string {
  if (worst === null) return `expected ${bound}, and no run has anything to measure`;
  const runs = `${measuredCount} ${measuredCount === 1 ? "run" : "runs"}`;
  const measured =
    value === null
      ? `bound violated in ${beyondCount} of ${runs}`
      : `measured ${figureText(value, measure.unit, bound)} over ${runs}`;
  return `expected ${bound}, ${measured}; the worst is seed ${worst.seed} with ${figureText(worst.value, measure.unit, bound)}`;
}
