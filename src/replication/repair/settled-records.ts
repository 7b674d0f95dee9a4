import { hashText } from "../../base/hash.ts";
import { type Version, compareVersions } from "../../base/version.ts";
import { SIZES } from "../../base/sizes.ts";
import type { HeldVersion } from "../../base/messages.ts";

/** A record that every replica of its key has held. */
export interface Settled extends HeldVersion {
  /** When all replicas had confirmed the record, on the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * The number of maps over which the entries are spread. Growing a single map of 100,000 entries would block
 * the event loop for 10 ms or more.
 */
const PARTS = 64;

/**
 * For each key, the latest record that all replicas have confirmed, in insertion order. Each operation takes
 * O(1), without long pauses.
 */
export class SettledRecords {
  private parts: Map<string, Settled>[] = [];
  /** All entries in insertion order, including some that were deleted or replaced since. */
  private queue: Settled[] = [];
  private first = 0;
  private readonly spareMin: number;

  /** @param spareMin the minimum number of unused slots at the front of the queue before it is trimmed */
  constructor(spareMin: number = SIZES.placesPerTrim) {
    this.spareMin = spareMin;
  }

  /** The length of the queue, which may include deleted entries. */
  get length(): number {
    return this.queue.length - this.first;
  }

  isSettled(key: string, version: Version): boolean {
    return this.sinceMs(key, version) !== null;
  }

  /** Returns when all replicas confirmed this version of the key, or null if they have not. */
  sinceMs(key: string, version: Version): number | null {
    const entry = this.partOf(key).get(key);
    return entry !== undefined && compareVersions(entry.version, version) === 0 ? entry.sinceMs : null;
  }

  add(entry: Settled): void {
    this.partOf(entry.key).set(entry.key, entry);
    this.queue.push(entry);
  }

  delete(key: string): void {
    this.partOf(key).delete(key);
  }

  /** Yields the entries, oldest first. The caller may delete an entry while iterating. */
  *entries(): Generator<Settled> {
    for (let place = this.first; place < this.queue.length; place++) {
      const entry = this.queue[place] as Settled;
      if (this.isHeld(entry)) yield entry;
      if (place === this.first && !this.isHeld(entry)) this.first++;
    }
  }

  oldest(): Settled | undefined {
    for (const entry of this.entries()) return entry;
    return undefined;
  }

  /** Frees the slots of deleted entries. Do not call this while iterating over `entries`. */
  trim(): void {
    if (this.first < this.spareMin || this.first < this.queue.length / 2) return;
    this.queue = this.queue.slice(this.first);
    this.first = 0;
  }

  clear(): void {
    this.parts = [];
    this.queue = [];
    this.first = 0;
  }

  private isHeld(entry: Settled): boolean {
    return this.partOf(entry.key).get(entry.key) === entry;
  }

  private partOf(key: string): Map<string, Settled> {
    return (this.parts[hashText(key) % PARTS] ??= new Map());
  }
}
