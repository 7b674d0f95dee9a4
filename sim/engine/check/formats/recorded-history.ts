import type { Data, ResultKind } from "../../contract/history.ts";

/**
 * A history of any system, as it was recorded: what the checkers of `cache-sim check` know of it. Names of
 * operations and the meaning of their values are the business of a model (`../models`).
 */

export type { Data };

/** An answer that is no value, such as an object that Clojure printed. It matters only to who asks for it. */
export interface UnreadValue {
  readonly line: number;
  readonly column: number;
  /** What is wrong with it. */
  readonly message: string;
}

export interface RecordedOperation {
  /** The line of the file on which it was called, from 1. */
  readonly line: number;
  /** The client that called it. It has one call at a time. */
  readonly process: string;
  /** What was called, as "read" or "cas". */
  readonly f: string;
  /** What it was done to; null where the whole history is about one thing. */
  readonly key: string | null;
  readonly input: Data;
  /** What was returned; null when there was no answer, or none but that it happened. */
  readonly output: Data;
  /** True when the history itself says that a read found nothing, whatever null means otherwise. */
  readonly isAbsent?: boolean;
  readonly result: ResultKind;
  /** True for a failure that gives another reason than what was found: then it says nothing of what was there. */
  readonly hasReason?: boolean;
  /** True for an operation marked `:final?`: the test called it after the system had time to settle. */
  readonly isFinal?: boolean;
  /** In place of an output that could not be read. */
  readonly unread?: UnreadValue;
  /**
   * Places in the order of all calls and returns, whole numbers: `a` came before `b` exactly if `a.returnAt` is below
   * `b.callAt`. `Infinity` for an operation without a known end.
   */
  readonly callAt: number;
  readonly returnAt: number;
  /** The same in time, microseconds, where the history has it. */
  readonly callUs?: number;
  /** When the caller had its answer or gave up; `Infinity` when neither was recorded. */
  readonly returnUs?: number;
  /** How long a written value may be read, milliseconds. */
  readonly ttlMs?: number;
}

export interface RecordedHistory {
  /** In the order of their calls. */
  readonly operations: readonly RecordedOperation[];
  /** The width of the band in which all clocks were, milliseconds, where the history says it. */
  readonly clockSkewMs?: number;
}
