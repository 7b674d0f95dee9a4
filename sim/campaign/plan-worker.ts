import { workerData } from "node:worker_threads";
import type { Plan } from "../contract/plan.ts";
import { run } from "../run/run.ts";
import { loadRegistry, optionsFor } from "../registry/registry.ts";
import { withFilesOfPlan } from "../registry/with-files.ts";

// The first element belongs to the thread pool.
const [, systemsModule] = workerData as [unknown, string];

export interface PlanTask {
  readonly plan: Plan;
  /** False to load only the files that the plan needs. */
  readonly isRun: boolean;
}

/** Runs one plan in a worker thread. */
export default async function work({ plan, isRun }: PlanTask): Promise<void> {
  const registry = await withFilesOfPlan(await loadRegistry(systemsModule), plan);
  if (isRun) await run(plan, optionsFor(registry, plan));
}
