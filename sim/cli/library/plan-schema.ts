import { z } from "zod";
import { trialsSchema } from "../../campaign/trials/trials.ts";
import { formerShape, presentPlan } from "../../engine/contract/former-plan.ts";
import { planSchema } from "../../engine/contract/plan.ts";

export const fullPlanSchema = planSchema.extend({ trials: trialsSchema.optional() });
const formerPlanSchema = fullPlanSchema.extend(formerShape);

/** The schema of plans of any version. It converts them to the present one. */
export const anyPlanSchema = z.preprocess((given) => {
  const former = formerPlanSchema.safeParse(given);
  return former.success ? presentPlan(former.data) : given;
}, fullPlanSchema);
