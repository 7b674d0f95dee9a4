/** Scenarios of trials have no file: their plans come from the requests that a system accepts. */
import { TRIAL_SCENARIOS, type TrialScenario } from "../contract/trials.ts";
import { valueOf } from "../plan/load/load-problem.ts";
import { loadScenario } from "../plan/load/load-scenario.ts";
import type { Job } from "./job.ts";
import { findSubject, namesOf, type Registry } from "./registry.ts";

/** Starts the system to find its pairs of requests. @returns why it cannot be searched, if so */
export async function trialJobOf(
  registry: Registry,
  subject: string,
  name: TrialScenario,
): Promise<Job | string> {
  const system = findSubject(registry.systems, subject)?.system;
  const trials =
    (await system?.findPairs?.(subject, name)) ?? "only the services of a machine file have requests";
  if (typeof trials === "string") return trials;
  const scenario = valueOf(
    loadScenario(JSON.stringify({ name, story: TRIAL_SCENARIOS[name].story }), name, namesOf(registry)),
  );
  return { scenario, policy: subject, system: system?.name, trials };
}
