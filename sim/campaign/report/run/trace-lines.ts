import { createLineWriter } from "../../../engine/trace/canonical-line.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { TRACE_FORMAT, TRACE_VERSION, type TraceHeader } from "../../../engine/trace/trace-format.ts";

/** The program that writes a trace: the versions of cache-sim and of Node, as in `process.version`. */
export interface Writer {
  readonly code: string;
  readonly node: string;
}

/**
 * The lines of a trace file: a header, then the canonical line of each event. The trace hash covers the
 * latter.
 */
export function* traceLines({ outcome, events, traceHash }: Replay, writer: Writer): Generator<string> {
  const header: TraceHeader = {
    format: TRACE_FORMAT,
    version: TRACE_VERSION,
    ...writer,
    eventCount: events.length,
    traceHash,
    plan: outcome.plan,
  };
  yield `${JSON.stringify(header)}\n`;
  const lineOf = createLineWriter();
  for (const event of events) yield `${lineOf(event)}\n`;
}
