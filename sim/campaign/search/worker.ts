import { workerData } from "node:worker_threads";
import { openControl } from "../../engine/threads/control.ts";
import type { BatchTask } from "./executor.ts";
import { type Registry, loadRegistry } from "../../engine/registry/registry.ts";
import { withFilesOf, withFilesOfPlan } from "../../engine/registry/with-files.ts";
import { type KeptRun, runKept } from "../../engine/regressions/regressions.ts";
import { type BatchResult, runBatch } from "./run-batch.ts";
import type { KeptTask, WorkerSetup } from "./worker-pool.ts";

// The first element belongs to the thread pool.
const [, setup] = workerData as [unknown, WorkerSetup];
const control = openControl(setup.control);

// This loads the systems before the worker is ready, because an idle worker sleeps and could not continue
// loading. The first task reports a failure.
const loaded = await loadRegistry(setup.systemsModule).catch((error: unknown) => ({ error }));

/** Includes the policy files so far. Each is loaded when its first batch arrives. */
let registry: Registry | undefined;

/** Runs one batch or one kept plan in a worker thread. */
export default async function work(task: BatchTask | KeptTask): Promise<BatchResult | KeptRun> {
  if ("error" in loaded) throw loaded.error;
  if ("plan" in task) return runWatched(task, await withFilesOfPlan(loaded, task.plan));
  registry = await withFilesOf(registry ?? loaded, task.job);
  return runBatch(task, registry, control);
}

/** The time limit begins here, when the files of the plan have been loaded. */
function runWatched({ plan, slot }: KeptTask, own: Registry): Promise<KeptRun> {
  control.show(slot, { seed: plan.seed, doneCount: 0, violatingCount: 0 });
  return runKept(plan, own, {
    isAborted(nowUs) {
      control.showShare(slot, nowUs / (plan.phases.endMs * 1000));
      return false;
    },
  });
}
