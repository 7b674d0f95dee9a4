import type { ProcessTime } from "./process-time.ts";

/**
 * Creates the system clock's `giveWay`. A chain of promises runs within one turn of the event loop, however
 * long it is, and starves timers and sockets. Returns undefined if the platform cannot wait for the next
 * turn.
 */
export function createGiveWay(time: ProcessTime): (() => Promise<void> | null) | undefined {
  const { nextTurn, turnMs, atOnce } = time;
  if (nextTurn === undefined) return undefined;
  /** When `giveWay` was first called in the current turn, or null if it has not been. */
  let sinceMs: number | null = null;
  let waiting: (() => void)[] = [];
  /** The number of entries at the front of `waiting` that have been resumed. */
  let gone = 0;

  function onTurn(): void {
    sinceMs = null;
    if (waiting.length === 0) return;
    const next = waiting.slice(gone, gone + atOnce);
    gone += next.length;
    // Compact the queue only occasionally, since it may be very long.
    if (2 * gone >= waiting.length) {
      waiting = waiting.slice(gone);
      gone = 0;
    }
    begin();
    for (const goOn of next) goOn();
  }

  function begin(): void {
    sinceMs = time.monoMs();
    nextTurn?.(onTurn);
  }

  return () => {
    if (sinceMs === null) begin();
    else if (waiting.length > 0 || time.monoMs() - sinceMs >= turnMs) {
      return new Promise((resolve) => void waiting.push(resolve));
    }
    return null;
  };
}
