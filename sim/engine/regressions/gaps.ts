/** A kept plan outlives the code that it was found with. This says what it aims at and no longer meets. */
import { untestedIn } from "../check/untested.ts";
import type { RunRecord } from "../contract/invariant.ts";
import { runsPrograms } from "../contract/program-steps.ts";
import type { Fault } from "../world/faults/index.ts";
import { stepOf } from "../world/faults/when.ts";

export interface Gaps {
  readonly phrases: readonly string[];
  /** None of its faults happened, or its trials were refused. A pass then proves nothing. */
  readonly isUntested: boolean;
}

const FAULTS_SHOWN_MAX = 3;

export function gapsIn(record: RunRecord): Gaps {
  const { plan, pairs, missedFaults = [] } = record;
  if (pairs !== undefined) {
    const untested = pairs.filter(({ isUntested }) => isUntested === true);
    const gone = new Set(pairs.flatMap(({ goneCall }) => goneCall ?? []));
    const isUntested = untested.length > 0 && untested.length === pairs.length;
    const phrases = [
      ...[...gone].map(
        (call) =>
          `the call "${call}" is gone${isUntested ? "" : ", so the other calls of the request were tried"}`,
      ),
      ...(untested.length > 0
        ? ["its requests are rejected, are not repeatable, or no longer trigger its fault"]
        : []),
    ];
    return { phrases, isUntested };
  }
  const hiddenCount = missedFaults.length - FAULTS_SHOWN_MAX;
  // The repair of a crash may be to refuse the request, so this alone is no failure.
  const refusal = runsPrograms(plan) ? untestedIn(record) : null;
  return {
    phrases: [
      ...missedFaults.slice(0, FAULTS_SHOWN_MAX).map(missedText),
      ...(hiddenCount > 0 ? [`${hiddenCount} more did not happen`] : []),
      ...(refusal?.reason === "only-4xx" || refusal?.reason === "never-listened" ? [refusal.summary] : []),
    ],
    isUntested: missedFaults.length > 0 && missedFaults.length === plan.faults.length,
  };
}

/** A phrase that follows the name of the plan. */
export function untestedText({ phrases }: Gaps): string {
  return `no longer tests anything: ${phrases.join("; ")}. To update it: npx cache-sim verify FILE --save NAME --force`;
}

function missedText(fault: Fault): string {
  if (fault.kind === "aimed") return `the fault ${fault.effect} never met its step "${fault.target}"`;
  if (fault.when === undefined) return `the fault ${fault.kind} would have exceeded the fault budget`;
  const step = stepOf(fault.when);
  return `the fault ${fault.kind} never met its step "${step?.machine} ${step?.verb} ${step?.names.join(" or ")}"`;
}
