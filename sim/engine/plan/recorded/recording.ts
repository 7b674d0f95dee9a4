/** The rows of a recorded trace, packed so that they can be sent to threads. */
export interface RecordedTrace {
  readonly count: number;
  readonly keys: readonly string[];
  readonly keyOf: Uint32Array;
  /** For each row, the index of its kind in WORKLOAD_KINDS. Null if the trace has no such column. */
  readonly kindOf: Uint8Array | null;
  /**
   * For each row, its time in the unit of the trace. Times never decrease. Null if the trace has no such
   * column.
   */
  readonly times: Float64Array | null;
}

/** Thrown if a recorded trace cannot be used. */
export class RecordingError extends Error {
  override readonly name = "RecordingError";
}
