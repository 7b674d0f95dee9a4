/** Compares an overlapping order with the sequential ones. A failure must be worth waking somebody for: in doubt, it is a warning. */
import { answersOf } from "../observation.ts";
import type { Outcome } from "../outcome.ts";
import type { Controls } from "./controls.ts";
import { type Harm, type Rule, type RuleName, RULES } from "./rules.ts";

/** The rule that a race breaks, with what shows it. */
export type Verdict = { [Name in RuleName]: { readonly kind: Name } & Harm<Name> }[RuleName];

export interface Suspect {
  readonly verdict: Verdict;
  readonly race: Outcome;
  readonly controls: Controls;
}

/** Short TTLs have run out by then, and jobs have had their retries. */
export const LONG_SETTLE_MS = 35_000;

export const isWarning = (verdict: Verdict): boolean =>
  RULES[verdict.kind].level === "warning" && !("isVisible" in verdict && verdict.isVisible);

export const needsReads = ({ kind }: Verdict): boolean => "needsReads" in RULES[kind];

/** The first rule that is broken, or null. Without `parts`, a verdict only says that they are needed. */
export function judge(race: Outcome, controls: Controls): Verdict | null {
  const { order } = race.observation;
  const answers = answersOf(race.observation);
  if (answers.some(({ status }) => status === 429)) return null;
  const acceptance = answers.every(({ isAccepted }) => isAccepted) ? "accepted" : "refused";
  for (const [kind, { orders, when = acceptance, find }] of Object.entries<Rule>(RULES)) {
    const harm = orders.includes(order.kind) && when === acceptance && find(race, controls);
    if (harm) return { kind, ...harm } as Verdict;
  }
  return null;
}
