import { createHash } from "node:crypto";
import { outputText } from "../../../engine/files/output.ts";
import { knownSecrets } from "../../../engine/text/secrets.ts";
import { createLineWriter } from "../../../engine/trace/canonical-line.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { TRACE_FORMAT, TRACE_VERSION, type TraceHeader } from "../../../engine/trace/trace-format.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { packageVersion } from "../../../engine/files/package-files.ts";
import { isRemark } from "../../../engine/kernel/trace-sink.ts";

/** The versions of cache-sim and Node.js that wrote a trace. `node` has the format of `process.version`. */
export interface Writer {
  readonly code: string;
  readonly node: string;
}

export const thisWriter = (): Writer => ({ code: packageVersion(), node: process.version });

/** The lines of a trace file: a header, then the canonical line of each event, without secrets. */
export function* traceLines(replay: Replay, writer: Writer): Generator<string> {
  const { events, traceHash } = withoutSecrets(replay);
  function* lines(): Generator<string> {
    const lineOf = createLineWriter();
    for (const event of events) yield outputText(`${lineOf(event)}\n`);
  }
  const linesHash =
    knownSecrets.isUsed || events !== replay.events || events.some(isRemark) ? hashOf(lines()) : traceHash;
  const header: TraceHeader = {
    format: TRACE_FORMAT,
    version: TRACE_VERSION,
    ...writer,
    eventCount: events.length,
    traceHash,
    ...(linesHash !== traceHash && { linesHash }),
    plan: replay.outcome.plan,
  };
  yield `${JSON.stringify(header)}\n`;
  yield* lines();
}

function hashOf(lines: Iterable<string>): string {
  const hash = createHash("sha256");
  for (const line of lines) hash.update(line);
  return hash.digest("hex");
}
