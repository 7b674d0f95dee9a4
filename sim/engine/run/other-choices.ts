/** Where the choices come from that a plan does not list. */
import { hasRule, type Plan } from "../contract/plan.ts";
import { type Chooser, createSeededChooser, mildestChooser, type Site } from "../kernel/choices.ts";
import { strategicChooser } from "../plan/strategy.ts";

/** True for choices that have no mildest outcome. */
export function isAlwaysSeeded(plan: Plan, { label }: Site): boolean {
  return label.startsWith("random/") && hasRule(plan, "seeded-randomness");
}

export function otherChoices(plan: Plan, nowUs: () => number): Chooser {
  const seeded = createSeededChooser(plan.seed);
  if (plan.otherChoices !== "mildest") return strategicChooser(plan, seeded, nowUs);
  return {
    quantile: (site, cause, ordinal) =>
      (isAlwaysSeeded(plan, site) ? seeded : mildestChooser).quantile(site, cause, ordinal),
  };
}
