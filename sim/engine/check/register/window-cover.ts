import { createTimerQueue, type QueueEntry } from "@phyxius/clock/timer-queue";
import type { TimeSpan } from "../../kernel/time-span.ts";

/**
 * Proof that the time windows cannot all be given a source: a set of disjoint windows, and all the sources
 * that overlap any of them, of which there is one too few.
 */
export interface Shortage<Window, Source> {
  readonly windows: readonly Window[];
  readonly sources: readonly Source[];
}

interface Waiting<Source> extends QueueEntry {
  readonly source: Source;
}

/**
 * Decides in O(n log n) whether each source can be assigned one instant of its span so that every window
 * contains a source.
 *
 * The greedy algorithm visits the windows in the order of their ends. A window that has no source yet takes,
 * at its last instant, the available source that ends first. Sources that end before that are placed at their
 * own ends, which costs nothing. This is optimal: a later instant serves every window that is still open, and
 * the source that is kept can replace the one that was taken.
 *
 * @param windows a window that ends before it begins cannot be served
 * @returns null if every window can be served
 */
export function findShortage<Window extends TimeSpan, Source extends TimeSpan>(
  windows: readonly Window[],
  sources: readonly Source[],
): Shortage<Window, Source> | null {
  const byEnd = [...windows].sort((a, b) => a.untilUs - b.untilUs);
  const byBeginning = [...sources].sort((a, b) => a.fromUs - b.fromUs);
  const waiting = createTimerQueue<Waiting<Source>>();
  const taken: { window: Window; source: Source }[] = [];
  let nextSource = 0;
  let latestUs = Number.NEGATIVE_INFINITY;
  for (const window of byEnd) {
    if (latestUs >= window.fromUs) continue;
    for (let source = byBeginning[nextSource]; source !== undefined; source = byBeginning[++nextSource]) {
      if (source.fromUs > window.untilUs) break;
      waiting.push({ source, due: source.untilUs, tie: 0, sequence: 0, place: -1 });
    }
    while ((waiting.peek()?.due ?? Number.POSITIVE_INFINITY) < window.untilUs) {
      latestUs = Math.max(latestUs, waiting.pop()?.due ?? latestUs);
    }
    if (latestUs >= window.fromUs) continue;
    const source = window.fromUs <= window.untilUs ? waiting.pop()?.source : undefined;
    if (source === undefined) return shortage(window, taken);
    taken.push({ window, source });
    latestUs = window.untilUs;
  }
  return null;
}

/**
 * Builds the proof of a shortage. Starting from the unserved window, it walks back to the windows that took
 * the sources it could have used, and so on. These windows are disjoint, because each was still unserved
 * after the previous one took a source at its end. Every source that overlaps them was taken by one of them,
 * because a source that was passed over ends later than those taken.
 */
function shortage<Window extends TimeSpan, Source extends TimeSpan>(
  last: Window,
  taken: readonly { window: Window; source: Source }[],
): Shortage<Window, Source> {
  const windows = [last];
  const sources: Source[] = [];
  if (last.fromUs > last.untilUs) return { windows, sources };
  let reachUs = last.fromUs;
  for (const { window, source } of taken.toReversed()) {
    if (source.untilUs < reachUs) continue;
    windows.push(window);
    sources.push(source);
    reachUs = window.fromUs;
  }
  return { windows: windows.reverse(), sources: sources.reverse() };
}
