/**
 * How a full replica handles a new key. With `refuse`, the write fails. With `lru`, the replica evicts an
 * expired value, or else the least recently used one.
 *
 * Evicting a value must not expose an older one on another replica. So eviction leaves a stub: a record with
 * the same version and no value, which other nodes treat as a tombstone. A stub stays until the grace period
 * after its expiry, has a separate limit, and is logged, repaired and copied like any record. A read that
 * finds both a value and its stub returns the value.
 *
 * A stub is not final, since a peer may still have the value. So a linearizable policy replaces it by a
 * tombstone of a higher version before it reports a miss, and a stub is dropped only when every replica has
 * durably evicted the value.
 */
import { hashText } from "../../base/hash.ts";
import { LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import { type RecordMap, VALUES } from "../../base/records/record-map.ts";
import { SlotOrder } from "./slot-order.ts";

export type Eviction = "refuse" | "lru";

/**
 * Chooses the next value to evict. It stores no keys: the `RecordMap` that each method receives holds each
 * key's LRU slot.
 */
export class LruEvictor {
  /** The LRU order. Each slot is labelled with the hash of its key. */
  private readonly order = new SlotOrder();

  noteHeld(records: RecordMap, { key, value }: CacheRecord): void {
    if (value === null || key === LOG_KEY) this.noteDropped(records, key);
    else if (records.slotOf(key) === 0) records.markSlot(key, this.order.add(hashText(key)));
    else this.noteUsed(records, key);
  }

  noteUsed(records: RecordMap, key: string): void {
    const slot = records.slotOf(key);
    if (slot !== 0) this.order.use(slot);
  }

  /** Removes a key from the LRU order. Call this before removing the key from `records`. */
  noteDropped(records: RecordMap, key: string): void {
    const slot = records.slotOf(key);
    if (slot === 0) return;
    this.order.delete(slot);
    records.markSlot(key, 0);
  }

  /**
   * Returns the key of an expired value, or else of the least recently used one, even if a flush has hidden
   * it. O(log n).
   */
  next(records: RecordMap, nowMs: number): string | undefined {
    const { valueEndMs } = records;
    const ended = valueEndMs <= nowMs ? records.page({ ...VALUES, valueEndMs }, 1).records[0] : undefined;
    if (ended !== undefined) return ended.key;
    for (let slot = this.order.oldest(); slot !== 0; slot = this.order.oldest()) {
      const key = records.keyInSlot(slot, this.order.labelOf(slot));
      if (key !== undefined) return key;
      // The slot is orphaned, because a policy removed its record directly from the state.
      this.order.delete(slot);
    }
    return undefined;
  }

  /** Yields the keys that have values, most recently used first. Skipping takes O(skipped). */
  *recentKeys(records: RecordMap, skipped: number): Iterable<string> {
    const { order } = this;
    for (let slot = order.before(0), place = 0; slot !== 0; slot = order.before(slot), place++) {
      const key = place < skipped ? undefined : records.keyInSlot(slot, order.labelOf(slot));
      if (key !== undefined) yield key;
    }
  }

  /**
   * A consistency check: counts the keys that are missing from the LRU order, superfluous or misplaced. It
   * should return 0.
   */
  differencesFrom(records: RecordMap): number {
    const listed = records.page(VALUES).records.filter(({ key }) => records.slotOf(key) !== 0).length;
    const exempt = (records.get(LOG_KEY)?.value ?? null) === null ? 0 : 1;
    return this.order.size + records.valueCount - exempt - 2 * listed + this.order.misplaced();
  }
}
