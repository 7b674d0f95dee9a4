import type { TraceEvent } from "../kernel/trace-sink.ts";

/**
 * The happens-before relation, from the causes in a trace. All functions take the events of a whole trace,
 * each at its index.
 */

/** The chain of causes that led to an event, from the earliest cause to the event itself. */
export function causeChain(events: readonly TraceEvent[], index: number): TraceEvent[] {
  const chain: TraceEvent[] = [];
  for (let event = events[index]; event !== undefined; event = events[event.cause]) chain.push(event);
  return chain.reverse();
}

/** The events that an event caused, directly or indirectly, in order. O(events). */
export function consequences(events: readonly TraceEvent[], index: number): TraceEvent[] {
  const caused = new Set([index]);
  const found: TraceEvent[] = [];
  for (const event of events.slice(index + 1)) {
    if (!caused.has(event.cause)) continue;
    caused.add(event.index);
    found.push(event);
  }
  return found;
}

/**
 * For an event that delivers, drops, holds or corrupts a message, returns the event that sent it. Null for
 * all other events.
 */
export function sendOf(events: readonly TraceEvent[], { kind, cause }: TraceEvent): TraceEvent | null {
  if (!/^net\.(deliver|drop|hold|corrupt)$/.test(kind)) return null;
  let event = events[cause];
  while (event !== undefined && /^net\.(hold|corrupt)$/.test(event.kind)) event = events[event.cause];
  return event?.kind === "net.send" ? event : null;
}

/**
 * The operation or background work that an event belongs to. A response belongs to the operation that it
 * ends, but its `activity` names whatever completed that operation, such as a batch timer, an election or
 * another client's request.
 */
export function ownerOf({ kind, activity, data }: TraceEvent): string {
  return kind === "client.return" ? ((data as { readonly id?: string }).id ?? activity) : activity;
}
