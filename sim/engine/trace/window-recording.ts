import { mixString } from "../kernel/mix.ts";
import type { TraceEvent, TraceSink } from "../kernel/trace-sink.ts";
import { canonicalLine } from "./canonical-line.ts";

/** The default window size, which takes about 30 MB. Most runs have fewer events. */
const WINDOW_EVENTS = 50_000;
export const BLOCK_EVENTS = 1024;

/**
 * A recording with bounded memory, for comparing two runs. It keeps the events of a window, and a fingerprint
 * of each block of other events.
 */
export interface WindowRecording extends TraceSink {
  readonly from: number;
  readonly size: number;
  readonly events: readonly TraceEvent[];
  /** The fingerprint of each {@link BLOCK_EVENTS} events, without those in the window. */
  readonly blocks: readonly number[];
  readonly eventCount: number;
}

/**
 * @param from index of the first event of the window
 * @param size the largest number of events in it, which must be more than a block
 */
export function createWindowRecording(from = 0, size = WINDOW_EVENTS): WindowRecording {
  const events: TraceEvent[] = [];
  const blocks: number[] = [];
  let eventCount = 0;
  return {
    from,
    size,
    events,
    blocks,
    get eventCount() {
      return eventCount;
    },
    event(event: TraceEvent) {
      const index = eventCount++;
      if (index >= from && events.length < size) {
        // Keep the event object, because serializing it takes time and is needed only if the runs differ.
        events.push(event);
        return;
      }
      const block = Math.floor(index / BLOCK_EVENTS);
      blocks[block] = mixString(blocks[block] ?? 0, canonicalLine(event));
    },
  };
}
