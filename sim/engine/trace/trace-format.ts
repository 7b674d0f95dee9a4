import type { Plan } from "../contract/plan.ts";

export const TRACE_FORMAT = "cache-sim/trace";
export const TRACE_VERSION = 1;

/** The first line of a trace file. The others are the canonical lines of the events, which the hash covers. */
export interface TraceHeader {
  readonly format: typeof TRACE_FORMAT;
  readonly version: typeof TRACE_VERSION;
  /** The version of cache-sim that wrote the file. */
  readonly code: string;
  /** As in `process.version`. */
  readonly node: string;
  readonly eventCount: number;
  /** SHA-256 of the canonical lines, in hexadecimal. */
  readonly traceHash: string;
  /** That of the lines that follow, if they differ because secrets are hidden. */
  readonly linesHash?: string;
  readonly plan: Plan;
}
