import { hasRule, type Plan } from "../contract/plan.ts";
import { type Chooser, createSeededChooser, mildestChooser, type Site } from "../kernel/choices.ts";
import { strategicChooser } from "../plan/strategy.ts";

/** Whether a choice is a program's own random number, which always comes from the seed because it has no mildest outcome. */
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
