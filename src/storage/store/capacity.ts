/**
 * Decides how much a store may hold, given its configured limits and the heap size. Every operation is O(1).
 */
import { LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import { bytesOf, type Content, heapBytesOf, isDeletion, isLarger } from "../../base/records/record-bytes.ts";
import type { RecordMap } from "../../base/records/record-map.ts";
import type { Eviction } from "./eviction.ts";

export interface CapacityOptions {
  readonly recordsMax: number;
  /** The limit for the total size of the stored values, in bytes. Default: `Infinity`. */
  readonly bytesMax?: number | undefined;
  /** The heap memory that all records may use, including tombstones. Default: `Infinity`. */
  readonly heapBytesMax?: number | undefined;
  /** The heap memory that the policy uses for each key, in addition to its record. Default: 0. */
  readonly heapBytesPerKey?: number | undefined;
  /** Whether a full store rejects new keys or evicts values. Default: `refuse`. */
  readonly eviction?: Eviction | undefined;
  /**
   * With eviction, how many records without a value (of evicted or deleted keys) are kept in addition to
   * `recordsMax`.
   */
  readonly stubsMax?: number | undefined;
}

export interface Growth {
  readonly keys: number;
  readonly bytes: number;
}

/**
 * Whether a transaction's log entry fits into the store. With `full` it does not fit now, and the transaction
 * is rejected. With `small` it never fits, and the transaction is split.
 */
export type EntryCapacity = "enough" | "full" | "small";

/**
 * A full node may exceed its limits by this share, for deletions and for writes that other replicas have
 * already accepted.
 */
const RESERVE = 0.5;
const HEAP_RESERVE = 0.25;

export class Capacity {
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
  }: CapacityOptions) {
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
    // With eviction, tombstones may use at most half of the heap budget, or they would displace all values.
    if (this.evicts) return held === undefined && this.tombstoneBytesOf(records) >= this.heapBytesMax / 2;
    if (records.bytes >= this.bytesMax || this.heapBytesIn(records) >= this.heapBytesMax) return true;
    // The store also counts as full for a deleted key once it holds the maximum number of values. Otherwise
    // alternating deletes and sets would exhaust the spare capacity that is reserved for deletions.
    return held?.value === null && records.valueCount >= this.keysMax;
  }

  fits(record: Content): boolean {
    if (!this.evicts) return true;
    const bytes = bytesOf(record);
    return bytes <= this.bytesMax && heapBytesOf(record, bytes) <= this.heapBytesMax / 2;
  }

  forEntry(records: RecordMap, { keys, bytes }: Growth, entry: Growth): EntryCapacity {
    if (keys > 0 && records.size + keys > this.keysMax) return "full";
    if (!this.evicts) return bytes > 0 && records.bytes + bytes > this.bytesMax ? "full" : "enough";
    // A transaction's log entry is briefly stored alongside the records that it writes, so the store must
    // hold both without evicting those records.
    const bytesMax = Math.min(this.bytesMax, this.heapBytesMax / 2);
    return 4 * entry.bytes <= bytesMax && entry.keys < this.recordsMax ? "enough" : "small";
  }

  /**
   * Whether the record fits within the limits plus reserve. With eviction, only deletions and transaction
   * entries may use the reserve.
   */
  takes(records: RecordMap, record: CacheRecord, held: CacheRecord | undefined): boolean {
    if (held === undefined && records.size >= this.keysMax) {
      const mayUseReserve = !this.evicts || isDeletion(record) || record.key === LOG_KEY;
      if (!mayUseReserve || records.size >= this.keysMax * (1 + RESERVE)) return false;
    }
    if (!this.heapTakes(records, record, held)) return false;
    if (this.evicts || records.bytes < this.bytesMax * (1 + RESERVE)) return true;
    return isDeletion(record) || !isLarger(record, held);
  }

  /** Whether the record fits within the heap budget plus reserve. No write is exempt from this bound. */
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
