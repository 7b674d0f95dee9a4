import { isDeepStrictEqual } from "node:util";
import { gzipSync } from "node:zlib";
import type { Plan } from "../../../engine/contract/plan.ts";
import { withHostPaths } from "../../../engine/files/container.ts";
import { outputText } from "../../../engine/files/output.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { runChartsSection } from "./charts/run-charts.ts";
import { commandHtml } from "./command.ts";
import { escapeHtml, htmlDocument } from "./document.ts";
import { pagePayload, type PageOptions, pageValueNames } from "./page-payload.ts";
import { type PageScript, scriptSection, withOriginLanes } from "./script-section.ts";
import { skeleton } from "./skeleton.ts";

export { type PageOptions } from "./page-payload.ts";

/**
 * Renders a run as a self-contained HTML file that makes no network requests. Its Content Security Policy
 * allows only its own script and style, identified by their hashes.
 */
export function htmlPage(replay: Replay, options: PageOptions, givenScript: PageScript = {}): string {
  const { scenario, policy, seed } = replay.outcome.plan;
  const explanation = replay.hideSecrets?.(options.explanation) ?? options.explanation;
  const shown = withoutSecrets(replay);
  const isExact = isDeepStrictEqual(shown.outcome.plan, replay.outcome.plan);
  const facts = isExact
    ? options.facts
    : [
        ...(options.facts ?? []),
        ["plan", "secrets in its inputs are hidden: use the command to replay it"] as const,
      ];
  const timeline = replay.hideSecrets?.(options.timeline) ?? options.timeline ?? [];
  const script = replay.hideSecrets?.(givenScript) ?? givenScript;
  const content = pagePayload(shown, { ...options, facts, explanation });
  const data = outputText(JSON.stringify(withOriginLanes(content, timeline, shown.events)));
  const payload = gzipSync(withHostPaths(data)).toString("base64");
  return skeleton(
    `${script.test?.name ?? scenario}, ${policy}, seed ${seed}`,
    payload,
    pageValueNames(shown, options),
    runChartsSection(shown.outcome.record),
    scriptSection(timeline, script, shown.events),
  );
}

/**
 * Renders the page of a run that ended with an error. It has only the facts about the error, and the command
 * to replay it.
 */
export function errorPage(
  { scenario, policy, seed }: Plan,
  command: string,
  facts: PageOptions["facts"] = [],
): string {
  const title = `${scenario}, ${policy}, seed ${seed}`;
  const problems = facts.map(([, text]) => `<p class="problem">${escapeHtml(outputText(text))}</p>`);
  const main = `${problems.join("")}${commandHtml(command)}`;
  return htmlDocument({ title, brand: "cache-sim", heading: title, main, script: "campaign" });
}
