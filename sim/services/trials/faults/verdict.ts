/**
 * Classifies the result of a fault. Damage that a client can observe or a retry cannot repair is a failure;
 * the rest is a warning.
 */
import { ALL_OR_NONE, NO_DUPLICATE_EFFECTS, type TrialCheck } from "../../../campaign/trials/trials.ts";
import { type Attempt, missingRouteIn, type Stage } from "./attempt.ts";
import { FAILURES, type Kind, type RuleName, WARNINGS } from "./rules.ts";
import { isSet } from "./stuck-values.ts";

export interface FaultVerdict {
  readonly rule: RuleName;
  readonly kind: Kind;
  readonly isFailure: boolean;
  /** The stage (first attempt or retry) that shows the damage. */
  readonly stage: Stage;
}

/** Returns the verdict of the first rule that applies, or null if none does. */
export function judge(attempt: Attempt): FaultVerdict | null {
  for (const [rule, { kind, find }] of Object.entries({ ...FAILURES, ...WARNINGS })) {
    const stage = find(attempt);
    if (!stage) continue;
    // If the service called a route that a provider stub lacks, its real behavior is unknown, so only warn.
    const isInDoubt = missingRouteIn(stage.seen) !== undefined;
    const isFailure = rule in FAILURES && (kind === "crash" || !isInDoubt);
    return { rule: rule as RuleName, kind, isFailure, stage };
  }
  return null;
}

export interface Suspect {
  readonly attempt: Attempt;
  readonly verdict: FaultVerdict;
}

export const checkOf = ({ kind }: FaultVerdict): TrialCheck =>
  kind === "twice" ? NO_DUPLICATE_EFFECTS : ALL_OR_NONE;

/**
 * The kind of failure to report. An incomplete write that left an in-progress value behind is reported as
 * `unfinished`.
 */
export const kindOf = ({ kind, stage }: FaultVerdict): Kind =>
  kind === "incomplete" && stage.diff.stuck.some(isSet) ? "unfinished" : kind;
