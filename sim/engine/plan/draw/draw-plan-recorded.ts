import type { Draw } from "../../kernel/draw.ts";
import { wholeMicros } from "../../world/quantities/quantity-text.ts";
import type { RecordedTrace } from "../recorded/recording.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { WORKLOAD_KINDS, type WorkloadKind } from "../workload-kinds.ts";

export interface TraceRow {
  readonly key: string;
  /** The kind of operation, or undefined if the trace has no such column. */
  readonly kind: WorkloadKind | undefined;
  readonly atMs: number | undefined;
}

export interface TraceExcerpt {
  /** The distinct keys of this excerpt, in the order of appearance. */
  readonly keys: readonly string[];
  /** @param place the index of the operation among all operations of the run */
  operationAt(place: number): TraceRow;
}

/**
 * Takes as many consecutive rows of the recorded trace as the run has operations, from a random start. Their
 * times are scaled linearly to the period in which clients are active.
 *
 * @returns null if the workload has no recorded trace
 */
export function drawTraceExcerpt({ workload, phases }: Scenario, draw: Draw): TraceExcerpt | null {
  const { trace, clients, operations, beginsMs = 0 } = workload;
  if (trace === undefined) return null;
  const { recording } = trace;
  if (recording === undefined) {
    throw new RangeError(
      `the trace ${trace.file} has not been read: load the scenario's files with createRecordingReader first`,
    );
  }
  const count = clients * operations;
  const first = draw.int("first", 0, recording.count - count);
  const places = new Set(recording.keyOf.subarray(first, first + count));
  const timeOf = scaledTimes(recording, first, count, beginsMs, phases.safetyMs + phases.settleMs / 2);
  return {
    keys: Array.from(places, (place) => recording.keys[place] as string),
    operationAt(place) {
      const row = first + place;
      const kind = recording.kindOf?.[row];
      return {
        key: recording.keys[recording.keyOf[row] as number] as string,
        kind: kind === undefined ? undefined : WORKLOAD_KINDS[kind],
        atMs: timeOf?.(row),
      };
    },
  };
}

/**
 * Returns a function that maps a row to its time in the run, or null if the trace has no times. Rows with
 * equal times are simultaneous.
 */
function scaledTimes(
  { times }: RecordedTrace,
  first: number,
  count: number,
  fromMs: number,
  untilMs: number,
): ((row: number) => number) | null {
  if (times === null) return null;
  const start = times[first] as number;
  const length = (times[first + count - 1] as number) - start;
  return (row) =>
    length === 0
      ? fromMs
      : wholeMicros(fromMs + (((times[row] as number) - start) / length) * (untilMs - fromMs));
}
