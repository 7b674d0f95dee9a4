import type { JournalEntry } from "./journal-types.ts";

/**
 * Stores a journal's consecutive entries in one array. Once the oldest entry has been replaced, the array
 * keeps its length and acts as a ring that starts at `oldestPlace`. All operations take amortized O(1).
 */
export class EntryRing<T> {
  /** The sequence number of the oldest entry, or of the next entry if the ring is empty. */
  declare firstSequence: number;
  declare private entries: JournalEntry<T>[];
  declare private oldestPlace: number;

  constructor(firstSequence: number) {
    this.firstSequence = firstSequence;
    this.entries = [];
    this.oldestPlace = 0;
  }

  get size(): number {
    return this.entries.length;
  }

  get nextSequence(): number {
    return this.firstSequence + this.entries.length;
  }

  /**
   * Appends the entry whose sequence number is `nextSequence`. Must not be called after the first
   * `replaceOldest`.
   */
  push(entry: JournalEntry<T>): void {
    this.entries.push(entry);
  }

  replaceOldest(entry: JournalEntry<T>): void {
    const { entries, oldestPlace } = this;
    entries[oldestPlace] = entry;
    this.oldestPlace = oldestPlace + 1 === entries.length ? 0 : oldestPlace + 1;
    this.firstSequence++;
  }

  get(sequence: number): JournalEntry<T> | undefined {
    const { entries } = this;
    const { length } = entries;
    const place = this.oldestPlace + (sequence - this.firstSequence);
    const entry = entries[place < length ? place : place - length];
    // The requested sequence number may be invalid or out of range.
    return entry?.sequence === sequence ? entry : undefined;
  }

  clear(): void {
    this.firstSequence = this.nextSequence;
    this.entries = [];
    this.oldestPlace = 0;
  }
}
