import { isRemark, type TraceEvent } from "../kernel/trace-sink.ts";

/**
 * Returns a filter for the consecutive events of one run. It gives null for a remark, and numbers the other
 * events as if there were no remarks.
 */
export function createRemarkFilter(): (event: TraceEvent) => TraceEvent | null {
  let remarkCount = 0;
  /** The new index of each event after the first remark. */
  const indexes: number[] = [];
  return (event) => {
    if (isRemark(event)) {
      remarkCount++;
      return null;
    }
    if (remarkCount === 0) return event;
    const index = (indexes[event.index] = event.index - remarkCount);
    return { ...event, index, cause: indexes[event.cause] ?? event.cause };
  };
}

export function withoutRemarks(events: readonly TraceEvent[]): TraceEvent[] {
  const filter = createRemarkFilter();
  return events.flatMap((event) => filter(event) ?? []);
}
