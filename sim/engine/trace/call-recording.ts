import type { CallSink, RecordedCalls } from "../contract/call.ts";
import type { TraceEvent } from "../kernel/trace-sink.ts";

/** Keeps the calls of a run. There are none unless its machines run programs. */
export class CallRecording implements CallSink {
  result: RecordedCalls = { calls: [] };
  private readonly events: readonly TraceEvent[];

  /** @param events those of the same run, as they are recorded */
  constructor(events: readonly TraceEvent[]) {
    this.events = events;
  }

  eventCount(): number {
    return this.events.length;
  }

  recorded(result: RecordedCalls): void {
    this.result = result;
  }
}
