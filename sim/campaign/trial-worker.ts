import { workerData } from "node:worker_threads";
import type { Plan } from "../contract/plan.ts";
import { loadRegistry, type Registry } from "../registry/registry.ts";
import { withFilesOfPlan } from "../registry/with-files.ts";
import { type Experiment, runExperiment } from "../explain/experiment.ts";
import type { TrialResult } from "../shrink/trial.ts";

export interface TrialSetup {
  readonly systemsModule: string;
  /** The plan to shrink or explain. Changed ones need no other files. */
  readonly plan: Plan;
}

// The first element belongs to the thread pool.
const [, { systemsModule, plan }] = workerData as [unknown, TrialSetup];
let registry: Registry | undefined;

/** Does one trial in a worker thread. Without a trial, it only loads the files of the plan. */
export default async function work(trial: Experiment | null): Promise<TrialResult | null> {
  registry ??= await withFilesOfPlan(await loadRegistry(systemsModule), plan);
  return trial === null ? null : runExperiment(registry, trial);
}
