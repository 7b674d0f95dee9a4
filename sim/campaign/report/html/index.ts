import { isDeepStrictEqual } from "node:util";
import { gzipSync } from "node:zlib";
import { withHostPaths } from "../../../engine/files/container.ts";
import { outputText } from "../../../engine/files/output.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { runChartsSection } from "./charts/run-charts.ts";
import { pagePayload, type PageOptions } from "./page-payload.ts";
import { scriptSection, withOriginLanes } from "./script-section.ts";
import { skeleton } from "./skeleton.ts";

export { type PageOptions } from "./page-payload.ts";

/**
 * Renders a run as a self-contained HTML file that makes no network requests. Its Content Security Policy allows only its own
 * script and style, identified by their hashes.
 */
export function htmlPage(replay: Replay, options: PageOptions): string {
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
  const content = pagePayload(shown, { ...options, facts, explanation });
  const data = outputText(JSON.stringify(withOriginLanes(content, timeline, shown.events)));
  const payload = gzipSync(withHostPaths(data), { level: 9 }).toString("base64");
  return skeleton(
    `${scenario}, ${policy}, seed ${seed}`,
    payload,
    runChartsSection(shown.outcome.record),
    scriptSection(timeline),
  );
}
