import { optionsFor, type Registry } from "../../../engine/registry/registry.ts";
import { renderStoryOf } from "../../../campaign/report/calls/call-reporter.ts";
import type { Page } from "../../../campaign/report/text/page.ts";
import type { Shrunk } from "../../../engine/shrink/shrink.ts";
import { replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";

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
