import type { SourceOutline } from "../contract/source-tally.ts";
import type { CheckoutMarks, FunctionExtent, SourcePlace } from "../contract/source-trace.ts";
import type { FileRecording } from "./recording.ts";

/** What the probes of one file refer to. Plain data. */
export interface ProbeOutline {
  /** The statements that can be skipped, indexed by the number that `ProbedRecording.skips` receives. */
  readonly statements: readonly (readonly [line: number, text: string])[];
  /** The names that occur in each named function. */
  readonly functionNames: readonly (readonly [name: string, inside: readonly string[]])[];
}

/** A source file that was loaded with instrumentation. */
export interface RecordedFile extends CheckoutMarks {
  readonly file: string;
  readonly outline: SourceOutline;
  readonly functions: readonly FunctionExtent[];
  readonly recording: FileRecording;
  /** Set if the file was loaded for experiments. `recording` is then a `ProbedRecording`. */
  readonly probes?: ProbeOutline | undefined;
  /** The text of a user's file as it is written, to learn its secrets from. */
  readonly written?: string;
}

/** The instrumented files of a policy. */
export interface RecordedCode {
  readonly files: readonly RecordedFile[];
  /** Finds the source of a stack frame. Returns undefined for a frame in other code. */
  placeOf(script: string, line: number, column: number): SourcePlace | undefined;
}
