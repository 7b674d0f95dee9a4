import type { PageCall, PageMoment } from "./payload.ts";
import type { Arrow } from "../arrow.ts";

/**
 * A call's arrows: one for the request, and one for the response if there was one. A message that was never
 * read is drawn as lost.
 */
export function callArrows(call: PageCall): Arrow[] {
  const { id, sentAt, receivedAt, answeredAt, endedAt, result } = call;
  const arrow = (from: number, to: number, start: PageMoment, end: PageMoment | null): Arrow => ({
    call: id,
    send: start.event,
    end: (end ?? start).event,
    from,
    to,
    startUs: start.timeUs,
    endUs: (end ?? start).timeUs,
    fate: end === null ? "lost" : "delivered",
  });
  if (call.from < 0 || call.to < 0) return [];
  const request = arrow(call.from, call.to, sentAt, receivedAt);
  return answeredAt === null
    ? [request]
    : [request, arrow(call.to, call.from, answeredAt, result === "unanswered" ? null : endedAt)];
}
