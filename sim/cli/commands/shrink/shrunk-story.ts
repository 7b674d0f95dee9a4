import { optionsFor, type Registry } from "../../../engine/registry/registry.ts";
import { renderStoryOf } from "../../../campaign/report/calls/call-reporter.ts";
import type { Page } from "../../../campaign/report/text/page.ts";
import type { Shrunk } from "../../../engine/shrink/shrink.ts";
import { replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import type { PlanRun } from "../../../campaign/report/run/plan-summary.ts";
import { membersAtFirst } from "../../../engine/contract/members.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import type { Outcome } from "../../../engine/run/outcome.ts";
import { run } from "../../../engine/run/run.ts";

/**
 * Reruns a shrunk plan of Node.js programs, and describes its failure in terms of their calls. Returns no
 * lines for other systems.
 */
export async function shrunkStory(
  { plan, violation, ended }: Shrunk,
  registry: Registry,
  page: Page,
): Promise<string[]> {
  const options = optionsFor(registry, plan);
  if (options.system.host === undefined || ended === "interrupted" || plan.failure?.kind !== undefined)
    return [];
  return renderStoryOf(withoutSecrets(await replay(plan, options)), violation, page);
}

/**
 * Runs the shrunk plan of a system without programs, to learn which nodes its actions affect and whether its
 * replication factor matters. Returns undefined for a plan whose run may not end.
 */
export async function shrunkRun({ plan, ended }: Shrunk, registry: Registry): Promise<PlanRun | undefined> {
  const options = optionsFor(registry, plan);
  if (options.system.host !== undefined || ended === "interrupted" || plan.failure?.kind !== undefined)
    return undefined;
  const { outcome, events } = await replay(plan, options);
  return { plan, events, ignoresReplication: await ignoresReplication(plan, outcome, registry) };
}

/** Whether the run is the same with a replication factor of 1 and with one of all machines. */
async function ignoresReplication(plan: Plan, outcome: Outcome, registry: Registry): Promise<boolean> {
  const { cluster } = plan;
  const eventsMax = outcome.statistics.eventCount + 1;
  const seen = ({ digest, violations }: Outcome): string =>
    JSON.stringify([digest, violations.map(({ summary }) => summary)]);
  for (const replication of new Set([1, membersAtFirst(plan).length])) {
    if (replication === cluster.replication) continue;
    const other = { ...plan, cluster: { ...cluster, replication } };
    // A policy that rejects the factor, or whose run gets longer, depends on it.
    const result = await run(other, { ...optionsFor(registry, other), eventsMax }).catch(() => null);
    if (result === null || seen(result) !== seen(outcome)) return false;
  }
  return true;
}
