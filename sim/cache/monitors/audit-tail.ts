/** Compares the audit log of a node with the events that it has emitted. */
import type { Cache, CacheEvent } from "../../../src/index.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";

export interface AuditTail {
  note(event: CacheEvent): void;
  gauge(cache: Pick<Cache, "getAuditLog">): Gauge;
}

/** @param entriesMax how many entries the node keeps: the last ones */
export function createAuditTail(entriesMax: number): AuditTail {
  let reported: CacheEvent[] = [];
  return {
    note(event) {
      reported.push(event);
      // Not every time, as that would take longer than the log itself.
      if (reported.length >= 2 * entriesMax) reported = reported.slice(-entriesMax);
    },
    gauge(cache) {
      const last = reported.slice(-entriesMax);
      const kept = cache.getAuditLog();
      const wrong = last.filter(
        ({ type, operation }, place) => kept[place]?.type !== type || kept[place].operation !== operation,
      );
      const level = Math.max(wrong.length, kept.length - last.length);
      return { name: "entries that the audit log lacks or has in another place", level, max: 0 };
    },
  };
}
