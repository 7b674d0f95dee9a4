/** The calls that explain a violation, as plain data. The system that recorded the calls selects them. */
import type { Call, LostWrite, RecordedCalls, UncaughtError } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";

export interface Pattern {
  readonly kind: "repeat" | "race";
  /** The attempts of a repeat. Of a race: the read, the write in between, and the reader's own write. */
  readonly calls: readonly Call[];
  /** Further calls that a reader needs. */
  readonly context: readonly Call[];
  /** How suspicious it is whatever the violation says, from 0 to 1. */
  readonly weight: number;
}

/** Plain data. */
export interface CallStory {
  /** What `calls` show. Null if they are merely those nearest to the violation. */
  readonly pattern: Pattern | null;
  /** Patterns at other lines that fit the violation almost as well. */
  readonly alternatives: readonly Pattern[];
  readonly calls: readonly Call[];
  /** Faults, crashes and output meanwhile. */
  readonly events: readonly TraceEvent[];
  /** The unsynced change of a file that fits the violation. There is no pattern then. */
  readonly loss?: LostWrite;
  /** The error that the violation is about. */
  readonly error?: UncaughtError;
}

export interface RecordedRun extends Omit<RecordedCalls, "hideSecrets"> {
  readonly events: readonly TraceEvent[];
}

/** A system that records calls attaches its analysis of them to the recording. */
export interface ExplainedCalls extends RecordedCalls {
  readonly reporter?: { storyOf(run: RecordedRun, violation: Violation): CallStory };
}

/** Who makes a call: an operation on a machine, or the background work of a machine. */
export const actorOf = ({ from, operation }: Call): string =>
  operation === null ? from : `${from} (${operation})`;

export function idempotencyKeyOf({ request: { headers = {} } }: Call): string | undefined {
  return Object.entries(headers).find(([name]) => name.includes("idempoten"))?.[1];
}

export const isRemote = ({ protocol }: Call): boolean =>
  protocol === "http" || protocol === "http2" || protocol === "grpc";

export const hasFailed = ({ fate, answer }: Call): boolean =>
  (fate !== "answered" && fate !== "delivered") || answer?.isError === true;
