import { trialJobOf } from "../trials/trial-job.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { type Registry, planOf } from "../../engine/registry/registry.ts";
import { TRIAL_SCENARIOS, type TrialScenario } from "../../campaign/trials/trials.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/** Surveys a service, and builds the plan of the trial with this number. */
export async function drawTrial(
  registry: Registry,
  subject: string,
  name: TrialScenario,
  seed: number,
): Promise<Plan> {
  const job = await trialJobOf(registry, subject, name);
  if (typeof job === "string")
    throw new UsageError(`${subject}: no search for ${TRIAL_SCENARIOS[name].subject}: ${job}`);
  const count = job.trials?.pairs.length ?? 0;
  if (seed < 1 || seed > count)
    throw new UsageError(
      `--seed ${seed}: expected the number of ${TRIAL_SCENARIOS[name].seed}, 1 to ${count}`,
    );
  return planOf(registry, job, seed);
}
