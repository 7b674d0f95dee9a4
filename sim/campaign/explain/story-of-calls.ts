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

export interface CallAnalysis {
  storyOf(run: RecordedRun, violation: Violation): CallStory;
}
