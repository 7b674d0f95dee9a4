/** Judges a request that has met a fault. It fails only on what a client can observe or a retry cannot repair, and warns of the rest. */
import { type Attempt, missingRouteIn, type Stage } from "./attempt.ts";
import { FAILURES, type Kind, type RuleName, WARNINGS } from "./rules.ts";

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
