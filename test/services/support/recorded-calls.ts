import { readFileSync } from "node:fs";
import { expect } from "vitest";
import type { Call } from "../../../sim/engine/contract/call.ts";
import { optionsFor, type Registry } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { createTraceHash } from "../../../sim/engine/trace/trace-hash.ts";

/** Returns the source line that made a call. */
export function sourceText({ source }: Pick<Call, "source">): string {
  return source === null ? "" : (readFileSync(source.file, "utf8").split("\n")[source.line - 1] ?? "").trim();
}

export const exchangeText = ({ request, answer, fate }: Call): string =>
  `${request.summary} → ${answer?.summary ?? fate}`;

export async function expectSameWithoutCalls(
  registry: Registry,
  { outcome, traceHash }: Replay,
): Promise<void> {
  const trace = createTraceHash();
  const { digest } = await run(outcome.plan, { ...optionsFor(registry, outcome.plan), trace });
  expect([digest, trace.digest()]).toEqual([outcome.digest, traceHash]);
}
