import type { TraceEvent } from "../kernel/trace-sink.ts";

/**
 * Whether a disk lost or damaged data in this event. A crash records `disk.loss` whenever bytes were not
 * synced, even if all of them survived.
 */
export function isDataLoss({ kind, data }: Pick<TraceEvent, "kind" | "data">): boolean {
  if (kind === "disk.loss") return (data as { readonly bytes: number }).bytes > 0;
  return kind === "disk.rot" || kind === "disk.older" || kind === "disk.foreign";
}
