import { isDeepStrictEqual } from "node:util";
import { gzipSync } from "node:zlib";
import { outputText } from "../../../engine/files/output.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { pagePayload, type PageOptions } from "./page-payload.ts";
import { pageScript, sourceHash } from "./page-script.ts";
import { escapeHtml, skeleton } from "./skeleton.ts";
import { pageStyle } from "./style.ts";

export { type PageOptions } from "./page-payload.ts";

/**
 * A single HTML file that shows a run in a browser. It works offline and requests no address. Its content
 * policy allows nothing except its script and style, by their hashes.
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
  const data = outputText(JSON.stringify(pagePayload(shown, { ...options, facts, explanation })));
  const payload = gzipSync(data, { level: 9 }).toString("base64");
  const script = pageScript("run");
  const policyText = [
    "default-src 'none'",
    `script-src ${sourceHash(script)}`,
    `style-src ${sourceHash(pageStyle)}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join("; ");
  return skeleton({
    title: escapeHtml(`${scenario}, ${policy}, seed ${seed}`),
    contentPolicy: policyText,
    script,
    style: pageStyle,
    payload,
  });
}
