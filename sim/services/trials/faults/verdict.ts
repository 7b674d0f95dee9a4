/** Judges a request that has met a fault. It fails only on what a client can observe or a retry cannot repair, and warns of the rest. */
import { ALL_OR_NONE, NO_DUPLICATE_EFFECTS, type TrialCheck } from "../../../campaign/trials/trials.ts";
import { type Attempt, missingRouteIn, type Stage } from "./attempt.ts";
import { FAILURES, type Kind, type RuleName, WARNINGS } from "./rules.ts";
import { isSet } from "./stuck-values.ts";

export interface Verdict {
  readonly rule: RuleName;
  readonly kind: Kind;
  readonly isFailure: boolean;
  /** The moment that shows it. */
  readonly stage: Stage;
}

/** The first rule that applies. Null if all has held. */
export function judge(attempt: Attempt): Verdict | null {
  for (const [rule, { kind, find }] of Object.entries({ ...FAILURES, ...WARNINGS })) {
    const stage = find(attempt);
    if (!stage) continue;
    // What the service would do next is unknown if the stand-in of a provider lacks that route.
    const isInDoubt = missingRouteIn(stage.seen) !== undefined;
    const isFailure = rule in FAILURES && (kind === "crash" || !isInDoubt);
    return { rule: rule as RuleName, kind, isFailure, stage };
  }
  return null;
}

export interface Suspect {
  readonly attempt: Attempt;
  readonly verdict: Verdict;
}

export const checkOf = ({ kind }: Verdict): TrialCheck =>
  kind === "twice" ? NO_DUPLICATE_EFFECTS : ALL_OR_NONE;

/** A part that is lost since work stands still has the words of work that never ends. */
export const kindOf = ({ kind, stage }: Verdict): Kind =>
  kind === "incomplete" && stage.diff.stuck.some(isSet) ? "unfinished" : kind;
