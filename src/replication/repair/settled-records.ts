import { hashText } from "../../base/hash.ts";
import { type Version, compareVersions } from "../../base/version.ts";
import { SIZES } from "../../base/sizes.ts";
import type { HeldVersion } from "../../base/messages.ts";

/** A record that every replica of its key has held. */
export interface Settled extends HeldVersion {
  /** Monotonic time. */
  readonly sinceMs: number;
}

/** A map of a hundred thousand entries takes ten milliseconds and more to grow, and many small ones never together. */
const PARTS = 64;

/** The latest of each key, in the order in which they came. Each step takes O(1), and none of them long. */
export class SettledRecords {
  private parts: Map<string, Settled>[] = [];
  /** With entries that are not held any more. */
  private queue: Settled[] = [];
  private first = 0;
  private readonly spareMin: number;

  /** @param spareMin so many places at the front of the queue are given up together, at least */
  constructor(spareMin: number = SIZES.placesPerTrim) {
    this.spareMin = spareMin;
  }

  /** With some that were deleted. */
  get length(): number {
    return this.queue.length - this.first;
  }

  isSettled(key: string, version: Version): boolean {
    return this.sinceMs(key, version) !== null;
  }

  /** Null for what is not settled. */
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

  /** The oldest first. Those that are met may be deleted meanwhile. */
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

  /** Gives up the places of what was deleted. Not while somebody goes through the entries. */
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
