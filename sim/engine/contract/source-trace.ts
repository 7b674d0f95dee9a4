/**
 * What the code of a policy did in one run, line by line. It is kept beside the trace, and refers to the
 * trace's events by their indexes. Plain data, without secrets.
 */

/** A line, in the file with this index in `SourceTrace.files`. */
export type SourcePlace = readonly [file: number, line: number];

export type FunctionExtent = readonly [firstLine: number, lastLine: number, name: string];

/** What a checkout adds about each file, since it traces all of a system and not only a policy. */
export interface CheckoutMarks {
  /** A step is shown with a line of the most prominent file that ran in it. Default: 0. */
  readonly prominence?: number;
  /** The lines that differ from an earlier commit, each with the line that a handler reports when it runs. */
  readonly changedLines?: readonly (readonly [reported: number, changed: number])[];
}

export interface TracedFile extends CheckoutMarks {
  /** Relative to the folder in which the command was started, or to the package for a built-in policy. */
  readonly file: string;
  readonly lines: readonly string[];
  /** Outer functions come before those inside them. */
  readonly functions: readonly FunctionExtent[];
  /** The conditions that are written in the file. A comparison has an operator. */
  readonly conditions: readonly (readonly [line: number, text: string, operator?: string])[];
}

/** One evaluation of a condition. A comparison also has the values of its operands. */
export type Decision = readonly [
  file: number,
  condition: number,
  result: boolean,
  left?: string,
  right?: string,
];

/** A message, a write to the disk, a timer, a log line or a reply to a client. */
export interface SourceEffect {
  /** The index of its event, or null for a timer and for a write that waits for the disk. */
  readonly event: number | null;
  readonly text: string;
  /** The line that caused it, followed by its callers in the policy. */
  readonly stack: readonly SourcePlace[];
}

/** The policy's code that ran for one input, such as a message, a client's call or a timer. */
export interface HandlerRun {
  readonly machine: string | null;
  readonly timeUs: number;
  /** The index of its first event, or else of the next event in the trace. */
  readonly firstEvent: number;
  /** The number of its events, which are consecutive. A timer may have none. */
  readonly eventCount: number;
  /** Each line that ran, in the order in which it first did. */
  readonly lines: readonly SourcePlace[];
  /** The line of the last statement that began. */
  readonly lastLine?: SourcePlace | undefined;
  readonly decisions: readonly Decision[];
  readonly effects: readonly SourceEffect[];
  /** How many further decisions and effects there were, in loops. */
  readonly leftOut: number;
}

export interface SourceTrace {
  readonly files: readonly TracedFile[];
  /** In time order. */
  readonly handlers: readonly HandlerRun[];
  /** How many handler runs are missing, because the trace would be too large. */
  readonly leftOut: number;
}
