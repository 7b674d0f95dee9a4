import { type Builds, bothPlans } from "../../experiments/compare/both-plans.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { optionsFor, planOf, type Registry } from "../../engine/registry/registry.ts";
import { type NamedTrace, renderTraceDifference } from "../../campaign/report/run/trace-difference.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { replayWithinRoom } from "../watch-replay.ts";
import type { FileJob } from "./campaign-jobs.ts";

/** Records a seed with both builds, and shows the first event that differs and what followed from it. */
export async function comparedEvents(
  registry: Registry,
  job: FileJob,
  seed: number,
  builds: Builds,
  page: Page,
): Promise<string[]> {
  const plan = planOf(registry, job, seed);
  const both = await bothPlans(registry, plan, builds);
  const traces: NamedTrace[] = [];
  for (const [index, own] of both.plans.entries()) {
    const replayed = await replayWithinRoom(own, optionsFor(both.registry, own)).catch(() => null);
    if (replayed === null)
      return ["no events to compare: one of the runs cannot end, or is too large to record"];
    const { events, traceHash } = replayed;
    const trace = { plan, events, traceHash, code: packageVersion(), node: process.version };
    traces.push({ name: index === 0 ? "before" : "now", trace });
  }
  const [before, now] = traces as [NamedTrace, NamedTrace];
  return renderTraceDifference(before, now, page);
}
