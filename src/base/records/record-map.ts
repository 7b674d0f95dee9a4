/**
 * The records of a node: an immutable map in the order of the keys' hashes. All nodes share that order, so a
 * hash is a cursor for listings, a range of hashes is a branch of a Merkle tree, and long work can pause
 * anywhere without keeping old records alive.
 *
 * A large map packs its records (`packing.ts`), so two reads may return equal objects that are not the same.
 * Compare versions.
 *
 * Each key also has a mutable mark, which is no part of the map's value: its slot in the eviction order, and
 * whether the node has voted for the record. A `Map` by key would take more memory for these than the record
 * does. Only the latest map's marks count.
 */
import { Map, Set } from "immutable";
import { hashText } from "../hash.ts";
import type { CacheRecord } from "../record.ts";
import { compareVersions } from "../version.ts";
import { withSetting } from "./clock-setting.ts";
import { ImmutableMap } from "./immutable-map.ts";
import { type Entry, keyOf, Packer } from "./packing.ts";
import { bytesOf, heapBytesOf } from "./record-bytes.ts";
import { EMPTY, ENTRY, leafAt, MARK, placeIn, type Selection, type TrieNode, walk } from "./trie.ts";
import { TrieVersion } from "./trie-version.ts";

export const HASH_MAX = 0xffff_ffff;
/** Selects all values, and skips the branches that have only tombstones. */
export const VALUES = { valueEndMs: Number.MAX_VALUE, tombstoneEndMs: -Infinity };

export interface RecordPage {
  readonly records: CacheRecord[];
  /** The hash at which the next page begins; null after the last one. */
  readonly next: number | null;
}

/** The state that a map shares with all maps derived from it. */
interface Lineage {
  packer: Packer | null;
  onWork: ((records: number, keyCharacters: number) => void) | undefined;
  /** By how much the wall clock has been set back so far: see `clock-setting.ts`. */
  setBackMs: number;
}

/** Describes the records that readers no longer see, but that `sweep` has not freed yet. */
interface Hidden {
  /**
   * The filters of pending `keepOnly` calls. A key that is written after such a call is exempt from its
   * filter.
   */
  readonly rules: readonly { readonly isKept: (key: string) => boolean; readonly exempt: Set<string> }[];
  /**
   * The key hash at which `sweep` continues. All hidden records with lower hashes have already been freed.
   */
  readonly from: number;
}

/**
 * Maps of this size or more pack their records. Smaller ones keep objects, which are faster to read, and copy
 * on write.
 */
const PACKED_FROM = 1024;
/**
 * An old version of the map keeps an undo log alive. The log is limited to this share of the records' bytes.
 */
const UNDO_SHARE = 0.5;
/** An absolute limit on the undo log, which also bounds the time for the first read of an old map. */
const UNDO_BYTES_MAX = 16_777_216;
const NO_ENTRIES = new TrieVersion();
const SWEPT_TOGETHER = 1024;
const ITERATED_TOGETHER = 128;
/**
 * A bit mask for the number that is stored with each key. The lowest bit is set if the node cast a Paxos vote
 * for the record. The other bits hold the key's eviction slot.
 */
const VOTED = 1;

/**
 * An intersection, so that the type checker knows at once that this is a `Map` of Immutable.js. For a
 * subclass of `Map`, it would compare a hundred generic methods, which takes seconds in each project.
 */
export type RecordMap = TrieMap & Map<string, CacheRecord>;

/** Adds the type of the methods that `ImmutableMap` provides at run time. */
const asRecordMap = (map: unknown): RecordMap => map as RecordMap;

class TrieMap extends ImmutableMap {
  /**
   * The number of records. Like the other totals, it includes records that `keepOnly` has hidden and `sweep`
   * has not freed yet.
   */
  size = 0;
  #valueCount = 0;
  #bytes = 0;
  #heapBytes = 0;
  #tombstoneHeapBytes = 0;
  #counterMax = 0;
  #trie = NO_ENTRIES;
  #hidden: Hidden | null = null;
  readonly #lineage: Lineage;
  // These fields cache the last lookup, because one operation reads its key many times.
  #key: string | null = null;
  #hash = 0;
  /** The root in which the cached key was located. Null if only its hash and record are cached. */
  #root: TrieNode | null = null;
  #cells = EMPTY.cells;
  #place = -1;
  #record: CacheRecord | undefined = undefined;

  static {
    // Immutable.js calls this, without `new`, to make the result of `filter` and the like.
    this.prototype.constructor = Map;
  }

  private constructor(lineage: Lineage) {
    super();
    this.#lineage = lineage;
  }

  static of(records: Iterable<CacheRecord> = [], setBackMs = 0): RecordMap {
    let map = asRecordMap(new TrieMap({ packer: null, onWork: undefined, setBackMs }));
    for (const record of records) map = map.put(record);
    return map;
  }

  static is(records: Map<string, CacheRecord>): records is RecordMap {
    return (records as unknown) instanceof TrieMap;
  }

  get valueCount(): number {
    return this.#valueCount;
  }

  /** The total size of the records, as `bytesOf` counts it. */
  get bytes(): number {
    return this.#bytes;
  }

  get heapBytes(): number {
    return this.#heapBytes;
  }

  /** The part of `heapBytes` that evicting values does not free. */
  get tombstoneHeapBytes(): number {
    return this.#tombstoneHeapBytes;
  }

  /** The highest version counter of any record that this map or its predecessors have held. */
  get counterMax(): number {
    return this.#counterMax;
  }

  /** The earliest expiry time of any value, or Infinity if there is none. */
  get valueEndMs(): number {
    return this.#trie.root.valueEndMs;
  }

  get packer(): Packer {
    return (this.#lineage.packer ??= new Packer());
  }

  get hasHidden(): boolean {
    return this.#hidden !== null;
  }

  /**
   * Sets a callback that is told how many records are looked up or scanned, in this map and in all maps
   * derived from it.
   */
  meter(onWork: Lineage["onWork"]): void {
    this.#lineage.onWork = onWork;
  }

  noteSetBack(totalMs: number): void {
    this.#lineage.setBackMs = totalMs;
    // The cached record has no note yet.
    this.#record = undefined;
  }

  emptied(): RecordMap {
    return asRecordMap(new TrieMap({ ...this.#lineage, packer: null }));
  }

  /** Returns the same records as a map whose reads are not reported to the `meter` callback. */
  observed(): this {
    const lineage = this.#lineage;
    return lineage.onWork === undefined ? this : this.#with(this.#trie, { ...lineage, onWork: undefined });
  }

  get<Missing = undefined>(key: string, missing?: Missing): CacheRecord | Missing {
    const record = typeof key === "string" ? this.#find(key) : undefined;
    return record === undefined || this.#isHidden(key, this.#hash) ? (missing as Missing) : record;
  }

  /**
   * Returns a map with the record added, replacing any record of its key.
   * @param packed the same record, already packed by `packer`
   */
  put(record: CacheRecord, packed?: Entry): this {
    return this.#put(record, packed, this.#with(this.#trie));
  }

  /**
   * Like `put`, but mutates this map. Only its creator may call this, before sharing it.
   * @param origin the map from which this one was derived
   */
  putInPlace(record: CacheRecord, origin: TrieMap): this {
    return this.#put(record, undefined, this, origin.#trie);
  }

  #put(given: CacheRecord, packed: Entry | undefined, next: this, origin?: TrieVersion): this {
    const { setBackMs } = this.#lineage;
    const record = setBackMs === 0 ? given : withSetting(given, setBackMs);
    const { key, version } = record;
    const before = this.#find(key);
    const hash = this.#hash;
    const isHidden = this.#isHidden(key, hash);
    let mark = this.#markOf(key);
    if ((mark & VOTED) !== 0 && (isHidden || compareVersions((before as CacheRecord).version, version) !== 0))
      mark -= VOTED;
    const entry = packed ?? (this.size < PACKED_FROM ? record : this.packer.pack(record));
    if (origin === undefined || !this.#trie.amend(origin, hash, this.#place, entry, mark))
      next.#trie = this.#changed(key, entry, mark);
    if (before !== undefined) next.#count(before, -1);
    next.#count(record, 1);
    next.#counterMax = Math.max(this.#counterMax, version.counter);
    // If a pending `keepOnly` filter would hide this key, exempt the key so that the new record stays
    // visible. Do so even if the sweep has already passed the key, because a new filter would restart the
    // sweep.
    if (this.#isHidden(key, HASH_MAX)) {
      const { rules, from } = this.#hidden as Hidden;
      next.#hidden = {
        rules: rules.map(({ isKept, exempt }) => ({ isKept, exempt: exempt.add(key) })),
        from,
      };
    }
    next.#root = null;
    next.#key = key;
    next.#hash = hash;
    next.#record = record;
    return next;
  }

  set(key: string, record: CacheRecord): this {
    // Callers may call `set` on their snapshot of this map with any value. If it is not a valid record for
    // the key, return an ordinary `Map` instead.
    if (record?.key === key && record.version !== undefined) return this.put(record);
    return (asRecordMap(this) as Map<string, CacheRecord>).withMutations((draft) =>
      draft.set(key, record),
    ) as never;
  }

  remove(key: string): this {
    const before = this.#find(key);
    if (before === undefined) return this;
    const next = this.#with(this.#changed(key, null, 0));
    next.#count(before, -1);
    return next;
  }

  delete(key: string): this {
    return this.remove(key);
  }

  /**
   * Returns a page of `countMax` selected records, or slightly more so that records with the same hash stay
   * together.
   */
  page(selection: Partial<Selection>, countMax = Infinity): RecordPage {
    return this.#page(selection, countMax, false);
  }

  *values(selection: Partial<Selection> = {}): IterableIterator<CacheRecord> {
    const { to = HASH_MAX, valueEndMs = Infinity, tombstoneEndMs = Infinity } = selection;
    for (let from: number | null = selection.from ?? 0; from !== null;) {
      const page: RecordPage = this.page({ from, to, valueEndMs, tombstoneEndMs }, ITERATED_TOGETHER);
      yield* page.records;
      from = page.next;
    }
  }

  *pairs(): Iterable<[string, CacheRecord]> {
    for (const record of this.values()) yield [record.key, record];
  }

  /**
   * Hides all other keys in O(1). They are freed later by `sweep`.
   * @param isKept must always return the same result for a key
   */
  keepOnly(isKept: (key: string) => boolean): this {
    const next = this.#with(this.#trie);
    next.#hidden = { rules: [...(this.#hidden?.rules ?? []), { isKept, exempt: Set<string>() }], from: 0 };
    return next;
  }

  /**
   * Runs `keepOnly` and then the whole sweep.
   * @param giveWay awaited between the sweep's steps
   */
  async only(isKept: (key: string) => boolean, giveWay?: () => Promise<void> | null): Promise<RecordMap> {
    for (let map = asRecordMap(this.keepOnly(isKept)); ; await giveWay?.()) {
      map = map.sweep(SWEPT_TOGETHER).swept;
      if (!map.hasHidden) return map;
    }
  }

  /** Scans the next `countMax` records, and frees those that `keepOnly` has hidden. */
  sweep(countMax: number): { readonly swept: RecordMap; readonly dropped: readonly CacheRecord[] } {
    if (this.#hidden === null) return { swept: asRecordMap(this), dropped: [] };
    const { rules, from } = this.#hidden;
    const { records: dropped, next } = this.#page({ from }, countMax, true);
    const swept = dropped.reduce((map, { key }) => map.remove(key), this.#with(this.#trie));
    swept.#hidden = next === null ? null : { rules, from: next };
    return { swept: asRecordMap(swept), dropped };
  }

  /**
   * Whether this version is stored and marked as voted for. The mark is cleared when the record is replaced
   * or removed.
   */
  isVoted({ key, version }: CacheRecord): boolean {
    if ((this.#markOf(key) & VOTED) === 0) return false;
    const held = this.get(key);
    return held !== undefined && compareVersions(held.version, version) === 0;
  }

  markVoted(key: string, isVoted: boolean): void {
    this.#mark(key, (this.#markOf(key) & ~VOTED) | (isVoted ? VOTED : 0));
  }

  /** Returns `hashText(key)`, using the cached hash if this key was the last one read or written. */
  hashOf(key: string): number {
    return key === this.#key ? this.#hash : hashText(key);
  }

  /**
   * Returns the key's eviction slot, or 0 if it has none. A key keeps its slot until it is removed, even
   * while it is hidden.
   */
  slotOf(key: string): number {
    return this.#markOf(key) >> 1;
  }

  markSlot(key: string, slot: number): void {
    this.#mark(key, (this.#markOf(key) & VOTED) | (slot << 1));
  }

  keyInSlot(slot: number, hash: number): string | undefined {
    let key: string | undefined;
    walk(
      this.#trie.root,
      { from: hash, to: hash, valueEndMs: Infinity, tombstoneEndMs: Infinity },
      (entry, _, mark) => {
        if (mark >> 1 === slot) key = keyOf(entry);
        return key === undefined;
      },
    );
    return key;
  }

  #page(selection: Partial<Selection>, countMax: number, wantsHidden: boolean): RecordPage {
    const { from = 0, to = HASH_MAX, valueEndMs = Infinity, tombstoneEndMs = Infinity } = selection;
    const records: CacheRecord[] = [];
    let count = 0;
    let characters = 0;
    let last = -1;
    const isLast = walk(this.#trie.root, { from, to, valueEndMs, tombstoneEndMs }, (entry, hash) => {
      const isFull = count >= countMax && hash !== last;
      last = hash;
      if (isFull) return false;
      count++;
      const key = keyOf(entry);
      characters += key.length;
      if (this.#isHidden(key, hash) === wantsHidden) records.push(this.#unpack(entry, key));
      return true;
    });
    this.#lineage.onWork?.(count, characters);
    return { records, next: isLast ? null : last };
  }

  /** Looks up the key's record, even if `keepOnly` has hidden it. */
  #find(key: string): CacheRecord | undefined {
    if (key === this.#key && this.#record !== undefined) return this.#record;
    this.#seek(key);
    if (this.#place < 0) return undefined;
    return (this.#record ??= this.#unpack(this.#cells[this.#place + ENTRY] as Entry, key));
  }

  #seek(key: string): void {
    const { root } = this.#trie;
    if (key !== this.#key) {
      this.#key = key;
      this.#hash = hashText(key);
      this.#record = undefined;
    } else if (root === this.#root) return;
    this.#lineage.onWork?.(1, key.length);
    const leaf = leafAt(root, this.#hash);
    this.#root = root;
    this.#cells = leaf.cells;
    this.#place = placeIn(leaf, this.#hash, key);
  }

  #unpack(entry: Entry, key: string): CacheRecord {
    const { packer, setBackMs } = this.#lineage;
    const record = typeof entry === "string" ? (packer as Packer).unpack(entry, key) : entry;
    // A record without a note is older than the first step. Say so, in case the caller stores a copy of it.
    return setBackMs === 0 ? record : withSetting(record, 0);
  }

  #markOf(key: string): number {
    this.#seek(key);
    return this.#place < 0 ? 0 : (this.#cells[this.#place + MARK] as number);
  }

  #mark(key: string, mark: number): void {
    if (this.#markOf(key) !== mark && this.#place >= 0) this.#cells[this.#place + MARK] = mark;
  }

  #isHidden(key: string, hash: number): boolean {
    const hidden = this.#hidden;
    if (hidden === null || hash < hidden.from) return false;
    for (const { isKept, exempt } of hidden.rules) if (!isKept(key) && !exempt.has(key)) return true;
    return false;
  }

  #count(record: CacheRecord, sign: 1 | -1): void {
    const bytes = bytesOf(record);
    const heapBytes = heapBytesOf(record, bytes);
    this.size += sign;
    if (record.value === null) this.#tombstoneHeapBytes += sign * heapBytes;
    else this.#valueCount += sign;
    this.#bytes += sign * bytes;
    this.#heapBytes += sign * heapBytes;
  }

  #changed(key: string, entry: Entry | null, mark: number): TrieVersion {
    this.#seek(key);
    const undoBytesMax = this.size < PACKED_FROM ? 0 : Math.min(UNDO_BYTES_MAX, UNDO_SHARE * this.#heapBytes);
    return this.#trie.with(this.#hash, this.#place, entry, mark, undoBytesMax);
  }

  #with(trie: TrieVersion, lineage = this.#lineage): this {
    const next = new TrieMap(lineage);
    next.size = this.size;
    next.#valueCount = this.#valueCount;
    next.#bytes = this.#bytes;
    next.#heapBytes = this.#heapBytes;
    next.#tombstoneHeapBytes = this.#tombstoneHeapBytes;
    next.#counterMax = this.#counterMax;
    next.#hidden = this.#hidden;
    next.#trie = trie;
    return next as this;
  }
}

export const RecordMap = TrieMap;
