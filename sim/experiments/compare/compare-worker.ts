import { workerData } from "node:worker_threads";
import { holdGuards } from "../../engine/kernel/guards.ts";
import type { Job } from "../../engine/registry/job.ts";
import { loadRegistry, optionsFor, planOf, type Registry } from "../../engine/registry/registry.ts";
import { withFilesOf } from "../../engine/registry/with-files.ts";
import { runToItsEnd } from "../../engine/trace/determinism.ts";
import { type Builds, bothPlans } from "./both-plans.ts";
import { type Difference, differenceBetween } from "./difference.ts";

export interface CompareTask {
  readonly job: Job;
  readonly seed: number;
  readonly builds: Builds;
}

// The first element belongs to the thread pool.
const [, systemsModule] = workerData as [unknown, string];
const loaded = await loadRegistry(systemsModule).catch((error: unknown) => ({ error }));

/** Includes the files and releases so far. */
let registry: Registry | undefined;

/** Runs a plan with two builds in a worker thread. */
export default async function work({ job, seed, builds }: CompareTask): Promise<Difference | null> {
  if ("error" in loaded) throw loaded.error;
  registry = await withFilesOf(registry ?? loaded, job);
  const both = await bothPlans(registry, planOf(registry, job, seed), builds);
  registry = both.registry;
  const [before, now] = both.plans;
  const letGo = holdGuards();
  try {
    const first = await runToItsEnd(before, optionsFor(registry, before));
    return differenceBetween(first, await runToItsEnd(now, optionsFor(registry, now)));
  } finally {
    letGo();
  }
}
