/**
 * Persists which stored records this node has cast a Paxos vote for. After a restart, the node treats any
 * other record as one that it received without voting. Reading such a key needs a write, which is impossible
 * while disks are full. A vote is logged only after it was cast, so the log never claims a vote that a later
 * Paxos promise would not report. Losing an entry only costs that extra write, so votes are written in
 * batches and nothing waits for them.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { hashWords } from "../../base/hash.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import { formatVersion } from "../../base/version.ts";
import { after } from "../../base/timers.ts";
import type { RecordMap } from "../../base/records/record-map.ts";

export interface VoteLog {
  readonly has: (record: CacheRecord) => boolean;
  /**
   * Notes that the node voted for a stored record. The note is removed together with the record, so if the
   * same record is stored again later, it counts as received without a vote.
   */
  add(record: CacheRecord): void;
  /**
   * Forgets that the node voted for the key's record. The record is then treated as one that was received
   * without a vote.
   */
  forget(key: string): void;
  stop(): void;
}

const PAUSE_MS = 1000;
export const VOTES_MAX = 1024;

/**
 * Returns a 53-bit hash of the record's key and version, which identifies it in vote entries. Collisions are
 * negligible.
 */
export function signOf({ key, version }: CacheRecord): number {
  const text = formatVersion(version);
  return hashWords(text, key) * 2_097_152 + (hashWords(key, text) >>> 11);
}

/** @param records returns the store's current records, which hold the vote marks */
export function createVoteLog(
  log: { writeVotes(signs: readonly number[]): void },
  clock: Clock,
  records: () => RecordMap,
  hooks?: Pick<Hooks, "holds">,
): VoteLog {
  const timers = inBackground(clock);
  let signs: number[] = [];
  /** The monotonic time of the oldest vote that has not been written yet. */
  let sinceMs = 0;
  let timer: TimerHandle | null = null;
  hooks?.holds?.("votes that are not noted for long", () =>
    clock.now().monoMs - sinceMs > 2 * PAUSE_MS ? signs.length : 0,
  );

  function stop(): void {
    timer?.cancel();
    timer = null;
  }

  function write(): void {
    stop();
    log.writeVotes(signs);
    signs = [];
  }

  return {
    has: (record) => records().isVoted(record),
    forget: (key) => records().markVoted(key, false),
    add(record) {
      if (records().isVoted(record)) return;
      records().markVoted(record.key, true);
      if (signs.length === 0) sinceMs = clock.now().monoMs;
      signs.push(signOf(record));
      if (signs.length === VOTES_MAX) write();
      else timer ??= after(timers, PAUSE_MS, write);
    },
    stop,
  };
}
