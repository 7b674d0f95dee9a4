import { createSystemClock } from "@phyxius/clock";
import { Journal } from "./journal.ts";
import type { JournalOptions } from "./journal-types.ts";

/** Creates a journal. All options are optional, and the clock defaults to a system clock. */
export function createJournal<T = unknown>(options: Partial<JournalOptions<T>> = {}): Journal<T> {
  return new Journal<T>({ ...options, clock: options.clock ?? createSystemClock() });
}
