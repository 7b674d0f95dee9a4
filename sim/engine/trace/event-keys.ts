import type { TraceEvent } from "../kernel/trace-sink.ts";
import { valueAt } from "../plan/load/load-issues.ts";
import { ownerOf } from "./causality.ts";

/**
 * The key that each event of a trace concerns: the one in its data, or else that of the client's operation
 * that it belongs to. Null for events that concern no single key.
 */
export function eventKeys(events: readonly TraceEvent[]): (string | null)[] {
  const byOperation = new Map<string, string>();
  return events.map((event) => {
    const { kind, activity, data } = event;
    const named = namedKey(data);
    if (kind === "client.call" && named !== null) byOperation.set(activity, named);
    return named ?? byOperation.get(ownerOf(event)) ?? null;
  });
}

/** Finds the key in an event's data: at `key`, `message.key` or `message.record.key`. */
function namedKey(data: unknown): string | null {
  for (const path of [[], ["message"], ["message", "record"]]) {
    const found = valueAt(data, [...path, "key"]);
    if (typeof found === "string") return found;
  }
  return null;
}
