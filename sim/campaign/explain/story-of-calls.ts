/** The calls that explain a violation, as plain data. The system that recorded the calls selects them. */
import type { Call, LostWrite, RecordedCalls, UncaughtError } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";

export interface Pattern {
  readonly kind: "repeat" | "race";
  /**
   * The calls that form the pattern. For a repeated call, these are its attempts. For a race, they are a
   * read, another request's write, and then the reader's own write.
   */
  readonly calls: readonly Call[];
  /** Other calls that are needed to understand the pattern. */
  readonly context: readonly Call[];
  /**
   * How likely this pattern of calls is to indicate a bug, from 0 to 1, regardless of the violation being
   * explained.
   */
  readonly weight: number;
}

/** The calls and events that explain one violation. */
export interface CallStory {
  /** The pattern that `calls` show, or null if they are simply the calls closest to the violation. */
  readonly pattern: Pattern | null;
  /** Patterns at other source lines that fit the violation almost as well. */
  readonly alternatives: readonly Pattern[];
  readonly calls: readonly Call[];
  /** The faults, crashes and program output that occurred during these calls. */
  readonly events: readonly TraceEvent[];
  /** A lost unsynced file write that explains the violation. If this is set, `pattern` is null. */
  readonly loss?: LostWrite;
  /** The uncaught error that the violation reports. */
  readonly error?: UncaughtError;
}

export interface RecordedRun extends Omit<RecordedCalls, "hideSecrets"> {
  readonly events: readonly TraceEvent[];
}

export interface CallAnalysis {
  storyOf(run: RecordedRun, violation: Violation): CallStory;
}
