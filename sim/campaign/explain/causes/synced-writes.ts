import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";

const bytesOf = ({ data }: TraceEvent): number => (data as { readonly bytes?: number }).bytes ?? 0;

/**
 * Whether a machine's first write at or after one event was synced before another. A sync covers only the
 * bytes that the file had when it began, so this follows the file's length.
 */
export function isSyncedBetween(
  events: readonly TraceEvent[],
  machine: string,
  fromEvent: number,
  untilEvent: number,
): boolean {
  let length = 0;
  let writtenLength = Infinity;
  for (const event of events.slice(0, untilEvent)) {
    if (event.machine !== machine) continue;
    const isAfter = event.index >= fromEvent;
    if (event.kind === "disk.sync" && bytesOf(event) >= writtenLength) return true;
    if (event.kind === "disk.replace" && writtenLength < Infinity) return true;
    if (event.kind === "disk.replace") length = bytesOf(event);
    if (event.kind === "disk.loss") length -= bytesOf(event);
    if (event.kind === "disk.append") length += bytesOf(event);
    if (event.kind === "disk.append" && isAfter) writtenLength = Math.min(writtenLength, length);
  }
  return false;
}
