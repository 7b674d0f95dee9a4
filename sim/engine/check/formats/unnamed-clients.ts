import { canonicalText } from "../models/call.ts";
import type { HistoryEvent } from "./history-event.ts";
import type { Data } from "./recorded-history.ts";

/**
 * Gives names to the clients of events that have no process. Each call has a client of its own, so that nothing is said
 * of what one client did first; a return belongs to the earliest open call that it can be the answer to.
 */
export function createUnnamedClients(): (event: HistoryEvent) => HistoryEvent {
  const open: HistoryEvent[] = [];
  let count = 0;
  return (event) => {
    if (event.type === "invoke") {
      const named = { ...event, process: `unnamed-${++count}` };
      open.push(named);
      return named;
    }
    const place = open.findIndex((call) => call.f === event.f && isAnswer(call.value, event.value));
    const [call] = place === -1 ? [] : open.splice(place, 1);
    return { ...event, process: call?.process ?? `unnamed-${++count}` };
  };
}

/** Whether a value can be what was returned for another one: the same, but with places filled that had nothing. */
function isAnswer(called: Data, returned: Data): boolean {
  if (called === null || returned === null) return true;
  if (!Array.isArray(called) || !Array.isArray(returned))
    return canonicalText(called) === canonicalText(returned);
  return (
    called.length <= returned.length && called.every((part, index) => isAnswer(part, returned[index] ?? null))
  );
}
