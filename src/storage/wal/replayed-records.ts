/**
 * Collects the records and votes of a log during replay.
 *
 * Inserting keys in random order into a large trie misses the CPU cache at every level. So such records are
 * buffered in packed form, and inserted in batches sorted by hash. A compacted log is already in that order.
 */
import type { Clock } from "@phyxius/clock";
import { hashText } from "../../base/hash.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { type Entry, lengthOf } from "../../base/records/packing.ts";
import { RecordMap } from "../../base/records/record-map.ts";
import { compareMaybeVersions, type Version } from "../../base/version.ts";
import { HEAP_BYTES } from "../store/heap-budget.ts";
import { signOf, VOTES_MAX } from "./vote-log.ts";

/** The buffered records of one range of hashes. They are inserted in one step, which empties the buffer. */
interface HashRange {
  readonly entries: Entry[];
  readonly order: number[];
  readonly areVoted: boolean[];
}

/** A replayed record that a later vote entry may refer to. */
interface VoteCandidate {
  readonly sign: number;
  readonly key: string;
  readonly version: Version;
  /** The buffer that the record was added to, or null if it was inserted directly. */
  readonly range: HashRange | null;
  readonly place: number;
  /** The previous candidate with the same shortened signature (a hash collision chain). */
  readonly next: VoteCandidate | undefined;
}

/**
 * How many recent records are remembered during replay, so that a later vote entry can be matched to its
 * record. A vote for an older record is ignored, which only costs a later read one extra write.
 */
const CANDIDATES_MAX = 4 * VOTES_MAX;
/** A mask that shortens a signature to 30 bits, because a `Map` is much faster with small integer keys. */
const SHORT_SIGN = 0x3fff_ffff;
/** Records are buffered and sorted only from this size on, because a smaller trie fits into the CPU cache. */
const SORTED_FROM = 4096;
const RANGE_BITS = 9;
/** 2^21, so that a 32-bit hash and a buffer index fit into one 53-bit number for sorting. */
const PLACES = 2_097_152;
const WAITING_MAX = PLACES / 2;
const WAITING_CHARACTERS_MAX = HEAP_BYTES / 20;

export class ReplayedRecords {
  /** The records inserted so far, without the buffered ones. */
  records = RecordMap.of();
  private lastHash = 0;
  private readonly ranges: (HashRange | undefined)[] = [];
  private waiting = 0;
  private characters = 0;
  private candidates = new Map<number, VoteCandidate>();
  private earlierCandidates = this.candidates;
  private candidateCount = 0;

  /** Whether the buffers are so large that the caller should flush them with `all`. */
  get isFull(): boolean {
    return this.waiting >= WAITING_MAX || this.characters > WAITING_CHARACTERS_MAX;
  }

  add(record: CacheRecord, mayBeVoted: boolean): void {
    const { key, version } = record;
    const hash = hashText(key);
    const waits = this.waiting > 0 || (hash < this.lastHash && this.records.size >= SORTED_FROM);
    const range = waits
      ? (this.ranges[hash >>> (32 - RANGE_BITS)] ??= { entries: [], order: [], areVoted: [] })
      : null;
    const place = range?.entries.length ?? 0;
    this.lastHash = hash;
    if (mayBeVoted) {
      if (++this.candidateCount % CANDIDATES_MAX === 0)
        [this.earlierCandidates, this.candidates] = [this.candidates, new Map()];
      const sign = signOf(record);
      const next = this.candidates.get(sign & SHORT_SIGN);
      this.candidates.set(sign & SHORT_SIGN, { sign, key, version, range, place, next });
    }
    if (range === null) return this.put(record, false);
    const entry = this.records.packer.pack(record);
    range.entries.push(entry);
    range.order.push(hash * PLACES + place);
    range.areVoted.push(false);
    this.characters += lengthOf(entry);
    this.waiting++;
  }

  vote(sign: number): void {
    const voted = find(this.candidates, sign) ?? find(this.earlierCandidates, sign);
    if (voted === undefined) return;
    const { key, version, range, place } = voted;
    if (range !== null && range.entries.length > 0) range.areVoted[place] = true;
    else if (compareMaybeVersions(this.records.get(key)?.version ?? null, version) === 0)
      this.records.markVoted(key, true);
  }

  /** Inserts all buffered records, and returns the complete map. */
  async all(giveWay?: Clock["giveWay"]): Promise<RecordMap> {
    for (const range of this.ranges.splice(0)) {
      if (range === undefined) continue;
      this.insert(range);
      await giveWay?.();
    }
    [this.waiting, this.characters] = [0, 0];
    return this.records;
  }

  private insert({ entries, order, areVoted }: HashRange): void {
    const { packer } = this.records;
    for (const sorted of new Float64Array(order).sort()) {
      const place = sorted & (PLACES - 1);
      const entry = entries[place] as Entry;
      this.put(typeof entry === "string" ? packer.unpack(entry) : entry, areVoted[place] === true, entry);
    }
    entries.length = order.length = areVoted.length = 0;
  }

  private put(record: CacheRecord, isVoted: boolean, entry?: Entry): void {
    const known = this.records.get(record.key);
    // A rewritten log appends the pending writes after the stored records, so an older version can follow a
    // newer one.
    if (known !== undefined && isNewer(known, record)) return;
    this.records = this.records.put(record, entry);
    // Always overwrite the flag that says this node voted for the record. A record that was dropped and later
    // stored again is not marked as voted for, unless the log has a new vote entry for it.
    this.records.markVoted(record.key, isVoted);
  }
}

function find(candidates: ReadonlyMap<number, VoteCandidate>, sign: number): VoteCandidate | undefined {
  let candidate = candidates.get(sign & SHORT_SIGN);
  while (candidate !== undefined && candidate.sign !== sign) candidate = candidate.next;
  return candidate;
}
