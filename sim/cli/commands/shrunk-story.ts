import { optionsFor, type Registry } from "../../registry/registry.ts";
import { renderStoryOf } from "../../report/calls/render-calls.ts";
import type { Page } from "../../report/text/page.ts";
import type { Shrunk } from "../../shrink/shrink.ts";
import { replay } from "../../trace/replay.ts";
import { withoutSecrets } from "../../trace/without-secrets.ts";

/** Runs a shrunk plan of programs once more, and tells its failure in calls. Nothing for other systems. */
export async function shrunkStory(
  { plan, violation, ended }: Shrunk,
  registry: Registry,
  page: Page,
): Promise<string[]> {
  const options = optionsFor(registry, plan);
  if (options.system.host === undefined || ended === "interrupted") return [];
  return renderStoryOf(withoutSecrets(await replay(plan, options)), violation, page);
}
