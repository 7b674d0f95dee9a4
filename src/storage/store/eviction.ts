/**
 * What a full replica does with a new key. `refuse`: it says so, and the write fails. `lru`: it gives up a value
 * whose time is over, or else the one that was used longest ago.
 *
 * Giving up a value must not uncover an older one that another replica has kept. So what is left of it is a stub: a
 * record of the same version without a value, which to everybody else is a tombstone. It stays as long as a tombstone
 * would, until the grace after its end, is counted apart, and goes through journal, repair and catch-up as any record
 * does. A reader that meets the value and a stub of it takes the value.
 *
 * A stub is not final, since a peer may still have the value. So a linearizable policy replaces it by a tombstone of a higher version
 * before it reports a miss, and a stub is forgotten only when every replica has durably evicted the value.
 */
import { hashText } from "../../base/hash.ts";
import { LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import { type RecordMap, VALUES } from "../../base/records/record-map.ts";
import { SlotOrder } from "./slot-order.ts";

export type Eviction = "refuse" | "lru";

/** Knows which value goes next. It keeps no keys: the latest records, which each method is given, have the slot of each. */
export class LruEvictor {
  /** Labelled with the hashes of the keys. */
  private readonly order = new SlotOrder();

  /** The record has just been put into `records`. */
  noteHeld(records: RecordMap, { key, value }: CacheRecord): void {
    if (value === null || key === LOG_KEY) this.noteDropped(records, key);
    else if (records.slotOf(key) === 0) records.markSlot(key, this.order.add(hashText(key)));
    else this.noteUsed(records, key);
  }

  noteUsed(records: RecordMap, key: string): void {
    const slot = records.slotOf(key);
    if (slot !== 0) this.order.use(slot);
  }

  /** The key is about to be removed from `records`. */
  noteDropped(records: RecordMap, key: string): void {
    const slot = records.slotOf(key);
    if (slot === 0) return;
    this.order.delete(slot);
    records.markSlot(key, 0);
  }

  /** The key of the value that expired first, or else of the one used longest ago, which may be hidden. O(log n). */
  next(records: RecordMap, nowMs: number): string | undefined {
    const { valueEndMs } = records;
    const ended = valueEndMs <= nowMs ? records.page({ ...VALUES, valueEndMs }, 1).records[0] : undefined;
    if (ended !== undefined) return ended.key;
    for (let slot = this.order.oldest(); slot !== 0; slot = this.order.oldest()) {
      const key = records.keyInSlot(slot, this.order.labelOf(slot));
      if (key !== undefined) return key;
      // A policy has removed it from the state by itself.
      this.order.delete(slot);
    }
    return undefined;
  }

  /** The keys of values, the one used last first. O(skipped) before the first one. */
  *recentKeys(records: RecordMap, skipped: number): Iterable<string> {
    const { order } = this;
    for (let slot = order.before(0), place = 0; slot !== 0; slot = order.before(slot), place++) {
      const key = place < skipped ? undefined : records.keyInSlot(slot, order.labelOf(slot));
      if (key !== undefined) yield key;
    }
  }

  /** How many keys are listed without a value, have one and are not listed, or are in the wrong place: 0, unless the list is wrong. */
  differencesFrom(records: RecordMap): number {
    const listed = records.page(VALUES).records.filter(({ key }) => records.slotOf(key) !== 0).length;
    const exempt = (records.get(LOG_KEY)?.value ?? null) === null ? 0 : 1;
    return this.order.size + records.valueCount - exempt - 2 * listed + this.order.misplaced();
  }
}
