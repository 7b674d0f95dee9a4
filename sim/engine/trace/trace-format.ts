import type { Plan } from "../contract/plan.ts";

export const TRACE_FORMAT = "cache-sim/trace";
export const TRACE_VERSION = 1;

/**
 * The first line of a trace file. The others are the canonical lines of the events, which the hash covers.
 */
export interface TraceHeader {
  readonly format: typeof TRACE_FORMAT;
  readonly version: typeof TRACE_VERSION;
  /** The version of cache-sim that wrote the file. */
  readonly code: string;
  /** The version of Node.js that wrote the file, as in `process.version`. */
  readonly node: string;
  readonly eventCount: number;
  /** SHA-256 of the canonical lines, in hexadecimal. */
  readonly traceHash: string;
  /** The hash of the lines in this file, if it differs from `traceHash` because of secrets or remarks. */
  readonly linesHash?: string;
  readonly plan: Plan;
}
