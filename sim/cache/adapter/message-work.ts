import type { Message } from "../../../src/index.ts";
import type { MessageWork } from "../../engine/world/machines/cpu-costs.ts";

/**
 * Returns a message's kind and record count for the CPU cost model. A policy may put records in the body, so
 * its longest list counts.
 */
export function workOf(message: Message): MessageWork {
  const kind = message.type === "policy" ? `policy ${message.kind}` : message.type;
  const inBody = "body" in message ? longestListIn(message.body) : 0;
  const records = "records" in message ? (message.records?.length ?? 0) : 0;
  const single = "record" in message && message.record !== null && message.record !== undefined ? 1 : 0;
  return { kind, records: Math.max(inBody, records + single) };
}

function longestListIn(body: unknown): number {
  if (typeof body !== "object" || body === null) return 0;
  if (Array.isArray(body)) return body.length;
  let longest = 0;
  for (const field of Object.values(body))
    if (Array.isArray(field)) longest = Math.max(longest, field.length);
  return longest;
}
