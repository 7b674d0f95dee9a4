import type { Plan } from "../contract/plan.ts";
import { loadPlan } from "../plan/load/load-plan.ts";
import { valueOf } from "../plan/load/load-problem.ts";
import { planText } from "../plan/plan-text.ts";
import { withRequiredJournal } from "../registry/policy-scenarios.ts";
import { declarationsOf } from "../registry/prepare-plan.ts";
import { namesOf, type Registry, systemOf } from "../registry/registry.ts";

/**
 * Returns the plan that a command would run after reading this plan from its file.
 *
 * @throws RangeError if the command would reject that file
 */
export function reloaded(registry: Registry, plan: Plan): Plan {
  const loaded = valueOf(loadPlan(planText(plan), "the shrunk plan", namesOf(registry)));
  return withRequiredJournal(loaded, declarationsOf(systemOf(registry, plan), plan.policy));
}
