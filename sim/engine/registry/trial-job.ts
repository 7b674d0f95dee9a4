/** The scenario `races` has no file: its plans come from the requests that a system accepts. */
import { RACES } from "../contract/trials.ts";
import { valueOf } from "../plan/load/load-problem.ts";
import { loadScenario } from "../plan/load/load-scenario.ts";
import type { Job } from "./job.ts";
import { findSubject, namesOf, type Registry } from "./registry.ts";

const STORY = "Two requests overlap, and must end as one of their sequential orders does.";

/** Starts the system to find its pairs of requests. @returns why races cannot be looked for, if so */
export async function trialJobOf(registry: Registry, subject: string): Promise<Job | string> {
  const system = findSubject(registry.systems, subject)?.system;
  const trials = (await system?.findPairs?.(subject)) ?? "only the services of a machine file have requests";
  if (typeof trials === "string") return trials;
  const scenario = valueOf(
    loadScenario(JSON.stringify({ name: RACES, story: STORY }), RACES, namesOf(registry)),
  );
  return { scenario, policy: subject, system: system?.name, trials };
}
