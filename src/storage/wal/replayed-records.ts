/**
 * The records and votes of a log that is being read.
 *
 * Keys in random order miss the CPU's caches at each level of a large trie. So they wait, packed, and go in together in the order of their
 * hashes. A compacted log has that order already.
 */
import { hashText } from "../../base/hash.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import type { Entry } from "../../base/records/packing.ts";
import { RecordMap } from "../../base/records/record-map.ts";
import { compareMaybeVersions, type Version } from "../../base/version.ts";
import { HEAP_BYTES } from "../store/heap-room.ts";
import { signOf, VOTES_MAX } from "./vote-log.ts";

/** A record for which a vote may follow. */
interface Candidate {
  readonly sign: number;
  readonly key: string;
  readonly version: Version;
  /** Counts all records that ever waited; -1 if this one did not. */
  readonly number: number;
  /** An earlier one with the same short sign. */
  readonly next: Candidate | undefined;
}

/** A vote follows its record closely. One that is further away counts as lost, which costs its reader a write. */
const CANDIDATES_MAX = 4 * VOTES_MAX;
/** A `Map` is much faster with small integers. */
const SHORT_SIGN = 0x3fff_ffff;
/** A smaller trie stays in the caches. */
const SORTED_FROM = 4096;
/** A hash and a place fit into one number. */
const WAITING_MAX = 1_048_576;
const WAITING_CHARACTERS_MAX = HEAP_BYTES / 20;

export class ReplayedRecords {
  /** Without those that wait. */
  records = RecordMap.of();
  private lastHash = 0;
  private waiting: Entry[] = [];
  private order: number[] = [];
  private areVoted: boolean[] = [];
  private characters = 0;
  /** The number of the first one that waits. */
  private first = 0;
  private candidates = new Map<number, Candidate>();
  private earlierCandidates = this.candidates;
  private candidateCount = 0;

  add(record: CacheRecord, mayBeVoted: boolean): void {
    const { key, version, value } = record;
    const hash = hashText(key);
    const place = this.waiting.length;
    const waits = place > 0 || (hash < this.lastHash && this.records.size >= SORTED_FROM);
    this.lastHash = hash;
    if (mayBeVoted) {
      if (++this.candidateCount % CANDIDATES_MAX === 0)
        [this.earlierCandidates, this.candidates] = [this.candidates, new Map()];
      const sign = signOf(record);
      const next = this.candidates.get(sign & SHORT_SIGN);
      this.candidates.set(sign & SHORT_SIGN, {
        sign,
        key,
        version,
        number: waits ? this.first + place : -1,
        next,
      });
    }
    if (!waits) return this.put(record, false);
    const entry = this.records.packer.pack(record);
    this.waiting.push(entry);
    this.order.push(hash * WAITING_MAX + place);
    this.areVoted.push(false);
    this.characters += typeof entry === "string" ? entry.length : key.length + (value?.length ?? 0);
    if (place + 1 === WAITING_MAX || this.characters > WAITING_CHARACTERS_MAX) this.all();
  }

  vote(sign: number): void {
    const voted = find(this.candidates, sign) ?? find(this.earlierCandidates, sign);
    if (voted === undefined) return;
    const { key, version, number } = voted;
    if (number >= this.first) this.areVoted[number - this.first] = true;
    else if (compareMaybeVersions(this.records.get(key)?.version ?? null, version) === 0)
      this.records.markVoted(key, true);
  }

  /** Nothing waits after this. */
  all(): RecordMap {
    const { waiting, areVoted } = this;
    if (waiting.length === 0) return this.records;
    const { packer } = this.records;
    for (const sorted of new Float64Array(this.order).sort()) {
      const place = sorted & (WAITING_MAX - 1);
      const entry = waiting[place] as Entry;
      this.put(typeof entry === "string" ? packer.unpack(entry) : entry, areVoted[place] === true, entry);
    }
    this.first += waiting.length;
    [this.waiting, this.order, this.areVoted, this.characters] = [[], [], [], 0];
    return this.records;
  }

  private put(record: CacheRecord, isVoted: boolean, entry?: Entry): void {
    const known = this.records.get(record.key);
    // When the log was rewritten, an older one on its way to the disk may have come after a newer one that was there already.
    if (known !== undefined && isNewer(known, record)) return;
    this.records = this.records.put(record, true, entry);
    // What comes again after it was dropped is a copy, unless another vote follows.
    this.records.markVoted(record.key, isVoted);
  }
}

function find(candidates: ReadonlyMap<number, Candidate>, sign: number): Candidate | undefined {
  let candidate = candidates.get(sign & SHORT_SIGN);
  while (candidate !== undefined && candidate.sign !== sign) candidate = candidate.next;
  return candidate;
}
