import type { Atom } from "@phyxius/atom";
import { createJournal, type Journal } from "@phyxius/journal";
import { countJournalError } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Subscriptions } from "../base/observe/subscriptions.ts";
import type { CacheOptions } from "./cache-options.ts";
import type { Limits } from "../base/options.ts";
import type { CacheState } from "../base/state.ts";

export function createAuditJournal(
  { clock }: CacheOptions,
  { journalEntriesMax }: Limits,
): Journal<CacheEvent> {
  return createJournal({
    clock,
    maxEntries: Math.max(1, journalEntriesMax),
    overflow: "bounded:drop_oldest",
  });
}

/** Writes to the audit log, if there is one, and notifies the subscribers. Never throws. */
export function createEmit(
  state: Atom<CacheState>,
  journal: Journal<CacheEvent> | null,
  subscriptions: Subscriptions,
): (event: CacheEvent) => void {
  return (event) => {
    try {
      journal?.append(event);
    } catch {
      // What happened has happened: a log that is full must not turn it into a failure.
      state.swap(countJournalError);
    }
    subscriptions.emit(event);
  };
}
