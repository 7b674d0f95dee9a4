/** Compares the audit log of a node with what it has told its program. */
import type { Cache, CacheEvent } from "../../../src/index.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";

export interface AuditTail {
  note(event: CacheEvent): void;
  gauge(cache: Pick<Cache, "getAuditLog">): Gauge;
}

/** @param entriesMax how many entries the node keeps: the last ones */
export function createAuditTail(entriesMax: number): AuditTail {
  let told: CacheEvent[] = [];
  return {
    note(event) {
      told.push(event);
      // Not every time, as that would take longer than the log itself.
      if (told.length >= 2 * entriesMax) told = told.slice(-entriesMax);
    },
    gauge(cache) {
      const last = told.slice(-entriesMax);
      const kept = cache.getAuditLog();
      const wrong = last.filter(
        ({ type, operation }, place) => kept[place]?.type !== type || kept[place].operation !== operation,
      );
      const level = Math.max(wrong.length, kept.length - last.length);
      return { name: "entries that the audit log lacks or has in another place", level, max: 0 };
    },
  };
}
