/**
 * The records and votes of a log that is being read.
 *
 * Keys in random order miss the CPU's caches at each level of a large trie. So they wait, packed, and go in together in the order of their
 * hashes. A compacted log has that order already.
 */
import type { Clock } from "@phyxius/clock";
import { hashText } from "../../base/hash.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { type Entry, lengthOf } from "../../base/records/packing.ts";
import { RecordMap } from "../../base/records/record-map.ts";
import { compareMaybeVersions, type Version } from "../../base/version.ts";
import { HEAP_BYTES } from "../store/heap-room.ts";
import { signOf, VOTES_MAX } from "./vote-log.ts";

/** The records that wait in one range of hashes. One step inserts them, and leaves it empty. */
interface Range {
  readonly entries: Entry[];
  readonly order: number[];
  readonly areVoted: boolean[];
}

/** A record for which a vote may follow. */
interface Candidate {
  readonly sign: number;
  readonly key: string;
  readonly version: Version;
  /** Where it waits or has waited, if it did. */
  readonly range: Range | null;
  readonly place: number;
  /** An earlier one with the same short sign. */
  readonly next: Candidate | undefined;
}

/** A vote follows its record closely. One that is further away counts as lost, which costs its reader a write. */
const CANDIDATES_MAX = 4 * VOTES_MAX;
/** A `Map` is much faster with small integers. */
const SHORT_SIGN = 0x3fff_ffff;
/** A smaller trie stays in the caches. */
const SORTED_FROM = 4096;
const RANGE_BITS = 9;
/** A hash and a place fit into one number. */
const PLACES = 2_097_152;
const WAITING_MAX = PLACES / 2;
const WAITING_CHARACTERS_MAX = HEAP_BYTES / 20;

export class ReplayedRecords {
  /** Without those that wait. */
  records = RecordMap.of();
  private lastHash = 0;
  private readonly ranges: (Range | undefined)[] = [];
  private waiting = 0;
  private characters = 0;
  private candidates = new Map<number, Candidate>();
  private earlierCandidates = this.candidates;
  private candidateCount = 0;

  /** Whether it is time for `all`. */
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

  /** Nothing waits after this. */
  async all(giveWay?: Clock["giveWay"]): Promise<RecordMap> {
    for (const range of this.ranges.splice(0)) {
      if (range === undefined) continue;
      this.insert(range);
      await giveWay?.();
    }
    [this.waiting, this.characters] = [0, 0];
    return this.records;
  }

  private insert({ entries, order, areVoted }: Range): void {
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
    // When the log was rewritten, an older one on its way to the disk may have come after a newer one that was there already.
    if (known !== undefined && isNewer(known, record)) return;
    this.records = this.records.put(record, entry);
    // What comes again after it was dropped is a copy, unless another vote follows.
    this.records.markVoted(record.key, isVoted);
  }
}

function find(candidates: ReadonlyMap<number, Candidate>, sign: number): Candidate | undefined {
  let candidate = candidates.get(sign & SHORT_SIGN);
  while (candidate !== undefined && candidate.sign !== sign) candidate = candidate.next;
  return candidate;
}
