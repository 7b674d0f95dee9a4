/**
 * Compares an interleaving with the sequential orders. Only clear bugs are failures; doubtful cases are
 * warnings.
 */
import { answersOf } from "../observation.ts";
import type { Outcome } from "../outcome.ts";
import type { Controls } from "./controls.ts";
import { type Harm, type Rule, type RuleName, RULES } from "./rules.ts";

/** The rule that a race violates, with the evidence. */
export type RaceVerdict = { [Name in RuleName]: { readonly kind: Name } & Harm<Name> }[RuleName];

export interface Suspect {
  readonly verdict: RaceVerdict;
  readonly race: Outcome;
  readonly controls: Controls;
}

/**
 * How long to wait after the responses when confirming a race: long enough for short TTLs to expire and jobs
 * to be retried.
 */
export const LONG_SETTLE_MS = 35_000;

export const isWarning = (verdict: RaceVerdict): boolean =>
  RULES[verdict.kind].level === "warning" && !("isVisible" in verdict && verdict.isVisible);

export const needsReads = ({ kind }: RaceVerdict): boolean => "needsReads" in RULES[kind];

/**
 * Returns the first rule that the race violated, or null. The result may change once `controls.parts` has
 * been filled in.
 */
export function judge(race: Outcome, controls: Controls): RaceVerdict | null {
  const { order } = race.observation;
  const answers = answersOf(race.observation);
  if (answers.some(({ status }) => status === 429)) return null;
  const acceptance = answers.every(({ isAccepted }) => isAccepted) ? "accepted" : "refused";
  for (const [kind, { orders, when = acceptance, find }] of Object.entries<Rule>(RULES)) {
    const harm = orders.includes(order.kind) && when === acceptance && find(race, controls);
    if (harm) return { kind, ...harm } as RaceVerdict;
  }
  return null;
}
