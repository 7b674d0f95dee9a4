/** How much a store may hold: by its limits, and by the heap. Everything here is O(1). */
import { LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import { bytesOf, type Content, heapBytesOf, isLarger } from "../../base/records/record-bytes.ts";
import type { RecordMap } from "../../base/records/record-map.ts";
import type { Eviction } from "./eviction.ts";

export interface RoomOptions {
  readonly recordsMax: number;
  /** `Infinity` by default. */
  readonly bytesMax?: number | undefined;
  /** What all records may take of the heap, tombstones too. `Infinity` by default. */
  readonly heapBytesMax?: number | undefined;
  /** What the policy keeps besides each record. 0 by default. */
  readonly heapBytesPerKey?: number | undefined;
  /** `refuse` by default. */
  readonly eviction?: Eviction | undefined;
  /** How many records without a value are kept besides, where values are evicted. */
  readonly stubsMax?: number | undefined;
}

export interface Growth {
  readonly keys: number;
  readonly bytes: number;
}

/** `full`: there is no capacity now, so the transaction is rejected. `small`: the limits never allow such an entry, so it is split. */
export type EntryRoom = "enough" | "full" | "small";

/** By this share of its limits a full node may exceed them, for deletions and for what has begun elsewhere. */
const RESERVE = 0.5;
const HEAP_RESERVE = 0.25;

/** See `Store` for the methods of the same names. */
export class Room {
  private readonly evicts: boolean;
  private readonly recordsMax: number;
  private readonly keysMax: number;
  private readonly stubsMax: number;
  private readonly bytesMax: number;
  private readonly heapBytesMax: number;
  private readonly heapBytesPerKey: number;

  constructor({
    recordsMax,
    bytesMax = Infinity,
    heapBytesMax = Infinity,
    heapBytesPerKey = 0,
    eviction,
    stubsMax = 0,
  }: RoomOptions) {
    this.evicts = eviction === "lru";
    this.recordsMax = recordsMax;
    this.keysMax = this.evicts ? recordsMax + stubsMax : recordsMax;
    this.stubsMax = Math.max(1, stubsMax);
    this.bytesMax = bytesMax;
    this.heapBytesMax = heapBytesMax;
    this.heapBytesPerKey = heapBytesPerKey;
  }

  isFull(records: RecordMap, held?: CacheRecord): boolean {
    if (held === undefined && records.size >= this.keysMax) return true;
    // Otherwise tombstones would displace all values.
    if (this.evicts) return held === undefined && this.tombstoneBytesOf(records) >= this.heapBytesMax / 2;
    if (records.bytes >= this.bytesMax || this.heapBytesIn(records) >= this.heapBytesMax) return true;
    // A deleted key can be set again, but not in the reserve: deletions and sets in turn would use it up.
    return held?.value === null && records.valueCount >= this.keysMax;
  }

  fits(record: Content): boolean {
    if (!this.evicts) return true;
    const bytes = bytesOf(record);
    return bytes <= this.bytesMax && heapBytesOf(record, bytes) <= this.heapBytesMax / 2;
  }

  forEntry(records: RecordMap, { keys, bytes }: Growth, entry: Growth): EntryRoom {
    if (keys > 0 && records.size + keys > this.keysMax) return "full";
    if (!this.evicts) return bytes > 0 && records.bytes + bytes > this.bytesMax ? "full" : "enough";
    // The entry stays beside its records for a moment, and must not evict them.
    const bytesMax = Math.min(this.bytesMax, this.heapBytesMax / 2);
    return 4 * entry.bytes <= bytesMax && entry.keys < this.recordsMax ? "enough" : "small";
  }

  /** Whether the limits and their reserve allow for it. Where values are evicted, only deletions and the entry of a transaction may use the reserve. */
  takes(records: RecordMap, record: CacheRecord, held: CacheRecord | undefined): boolean {
    const mayUseReserve = !this.evicts || record.value === null || record.key === LOG_KEY;
    if (held === undefined && records.size >= this.keysMax * (mayUseReserve ? 1 + RESERVE : 1)) return false;
    if (!this.heapTakes(records, record, held)) return false;
    return this.evicts || records.bytes < this.bytesMax * (1 + RESERVE) || !isLarger(record, held);
  }

  /** The same of the heap alone. This bound has no exceptions. */
  heapTakes(records: RecordMap, record: CacheRecord, held: CacheRecord | undefined): boolean {
    const share =
      (this.evicts ? 2 * this.tombstoneBytesOf(records) : this.heapBytesIn(records)) / this.heapBytesMax;
    return share < 1 + HEAP_RESERVE || (held !== undefined && (this.evicts || !isLarger(record, held)));
  }

  mustEvict(records: RecordMap): boolean {
    const { valueCount, bytes } = records;
    return (
      this.evicts &&
      (valueCount > this.recordsMax || bytes > this.bytesMax || this.heapBytesIn(records) > this.heapBytesMax)
    );
  }

  freeShare({ size, bytes }: RecordMap): number {
    if (this.evicts) return Math.min(1, (this.keysMax - size) / this.stubsMax);
    return 1 - Math.max(size / this.recordsMax, bytes / this.bytesMax);
  }

  freeStubShare({ size, valueCount }: RecordMap): number {
    return this.evicts && this.bytesMax !== Infinity ? 1 - (size - valueCount) / this.stubsMax : 1;
  }

  stubShare(records: RecordMap): number {
    const tombstoneBytes = this.tombstoneBytesOf(records);
    if (this.evicts) return Math.max(1 - this.freeShare(records), (2 * tombstoneBytes) / this.heapBytesMax);
    const keysLeft = this.recordsMax - records.valueCount;
    const heapBytesLeft = this.heapBytesMax - (this.heapBytesIn(records) - tombstoneBytes);
    if (keysLeft <= 0 || heapBytesLeft <= 0) return 0;
    return Math.max((records.size - records.valueCount) / keysLeft, tombstoneBytes / heapBytesLeft);
  }

  isHeapShort(records: RecordMap): boolean {
    return this.heapBytesIn(records) > this.heapBytesMax / 3;
  }

  private heapBytesIn({ heapBytes, size }: RecordMap): number {
    return heapBytes + size * this.heapBytesPerKey;
  }

  private tombstoneBytesOf({ tombstoneHeapBytes, size, valueCount }: RecordMap): number {
    return tombstoneHeapBytes + (size - valueCount) * this.heapBytesPerKey;
  }
}
