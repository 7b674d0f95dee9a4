/** The policy's source in a run's page, and what it did in each step. Files are identified by their index. */
export interface PageSource {
  readonly files: readonly PageFile[];
  readonly handlers: readonly PageHandler[];
  /** The texts of the notes, each only once. */
  readonly texts: readonly string[];
  /** How many handler runs are missing, because the page would be too large. */
  readonly leftOut: number;
}

export interface PageFile {
  readonly file: string;
  readonly lines: readonly string[];
  /** Outer functions come before those inside them. */
  readonly functions: readonly (readonly [firstLine: number, lastLine: number, name: string])[];
}

/** The code that ran for one input. Its events are consecutive, and a timer may have none. */
export interface PageHandler {
  readonly machine: string | null;
  readonly timeUs: number;
  readonly firstEvent: number;
  readonly eventCount: number;
  readonly lines: readonly (readonly [file: number, line: number])[];
  /** A condition has its result, and an effect such as a message has none. */
  readonly notes: readonly (readonly [file: number, line: number, text: number, result?: boolean])[];
  readonly leftOut: number;
}

/** A step of one machine. It may come just after `event`, if it has no event of its own. */
export interface Moment {
  readonly event: number;
  readonly timeUs: number;
  readonly machine: string | null;
  /** The line to show first, such as `raft.ts:87`. */
  readonly place?: string | undefined;
}

/** The result of an experiment with the policy's code, as a sentence. */
export interface PageFact extends Moment {
  readonly text: string;
}
