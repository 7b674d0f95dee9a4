import type { Data, ResultKind } from "../../contract/history.ts";

/**
 * The types of a recorded history of any system, which is the input of `cache-sim check`. A model
 * (`../models`) gives meaning to the operation names and values.
 */

export type { Data };

/**
 * A result that could not be parsed, such as a printed Clojure object. It is an error only if the model needs
 * the result.
 */
export interface UnreadValue {
  readonly line: number;
  readonly column: number;
  /** The parse error. */
  readonly message: string;
}

export interface RecordedOperation {
  /** The line of the file that has the call, from 1. */
  readonly line: number;
  /** The client that made the call. Each client has one call in progress at a time. */
  readonly process: string;
  /** The name of the operation, such as "read" or "cas". */
  readonly f: string;
  /** The object that the operation acts on, or null if the history has only one object. */
  readonly key: string | null;
  readonly input: Data;
  /** The returned value, or null if there was no response or the response had no value. */
  readonly output: Data;
  /** True if the history explicitly marks a read as a miss, regardless of what null means in its dialect. */
  readonly isAbsent?: boolean;
  readonly result: ResultKind;
  /**
   * True for a failure that carries an error. Such a failure reveals nothing about the state of the object.
   */
  readonly hasReason?: boolean;
  /** True for an operation marked `:final?`: the test called it after the system had time to settle. */
  readonly isFinal?: boolean;
  /** Set if the output could not be parsed. */
  readonly unread?: UnreadValue;
  /**
   * Positions in the sequence of all calls and returns: `a` precedes `b` if and only if
   * `a.returnAt < b.callAt`. `returnAt` is `Infinity` for an operation without a known end.
   */
  readonly callAt: number;
  readonly returnAt: number;
  /** The time of the call in microseconds, if the history has timestamps. */
  readonly callUs?: number;
  /** When the client received its response or gave up. `Infinity` if neither was recorded. */
  readonly returnUs?: number;
  /** The time to live of the written value, in milliseconds. */
  readonly ttlMs?: number;
}

export interface RecordedHistory {
  /** The operations in call order. */
  readonly operations: readonly RecordedOperation[];
  /** The maximum difference between any two clocks in milliseconds, if the history declares it. */
  readonly clockSkewMs?: number;
}
