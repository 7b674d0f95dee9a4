import { workerData } from "node:worker_threads";
import { reasonOf } from "../../campaign/search/findings.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { loadRegistry, optionsFor } from "../../engine/registry/registry.ts";
import { withFilesOfPlan } from "../../engine/registry/with-files.ts";
import { htmlPage } from "../../campaign/report/html/index.ts";
import { replayWithinRoom } from "../watch-replay.ts";

export interface PageTask {
  readonly plan: Plan;
  /** Replays the run. */
  readonly command: string;
  /** Whether every violation is unexpected. */
  readonly isStrict: boolean;
}

// The first element belongs to the thread pool.
const [, systemsModule] = workerData as [unknown, string];

/** Replays a plan in a worker thread. @returns the page that shows the run */
export default async function work({ plan, command, isStrict }: PageTask): Promise<string> {
  const registry = await withFilesOfPlan(await loadRegistry(systemsModule), plan);
  const replayed = await replayWithinRoom(plan, optionsFor(registry, plan));
  return htmlPage(replayed, {
    command,
    whyExpected: reasonOf(registry, plan, isStrict),
    writer: { code: packageVersion(), node: process.version },
  });
}
