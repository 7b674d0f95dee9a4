import { workerData } from "node:worker_threads";
import type { Plan } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import { loadRegistry, optionsFor, type Registry } from "../../engine/registry/registry.ts";
import { withFilesOfPlan } from "../../engine/registry/with-files.ts";
import { type Experiment, runExperiment } from "../explain/experiment.ts";
import type { TrialResult } from "../../engine/shrink/trial.ts";

export interface TrialSetup {
  readonly systemsModule: string;
  /** The plan to shrink or explain. Changed ones need no other files. */
  readonly plan: Plan;
}

// The first element belongs to the thread pool.
const [, { systemsModule, plan }] = workerData as [unknown, TrialSetup];
let registry: Registry | undefined;

/** `load` only loads the files of the plan, and `run` runs it unchanged. */
export type TrialTask = Experiment | "load" | "run";

/** Does one task in a worker thread. */
export default async function work(task: TrialTask): Promise<TrialResult | null> {
  registry ??= await withFilesOfPlan(await loadRegistry(systemsModule), plan);
  if (task === "run") await run(plan, optionsFor(registry, plan));
  return typeof task === "string" ? null : runExperiment(registry, task);
}
