/**
 * Phase 1 of Paxos for single keys. Until its recovery is complete, a new leader reads each key that it needs
 * from a quorum.
 */
import { oldestOf } from "../../base/in-flight.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { isLarge } from "../transaction.ts";
import type { Log } from "./log.ts";
import { type GroupKit, Round } from "./round.ts";

/** Maps each key to the newest record that the followers in a quorum hold for it. */
export type QuorumRecords = ReadonlyMap<string, CacheRecord | null>;

interface PendingRead {
  readonly round: Round;
  /** The time at which the oldest command that waits for this read requested it. */
  sinceMs: number;
  readonly callbacks: ((newest: CacheRecord | null) => void)[];
}

const KEYS_PER_STEP = 128;

export class QuorumReads {
  private readonly group: GroupKit;
  private readonly log: Log;
  private readonly isLeading: () => boolean;
  private readonly pending = new Map<string, PendingRead>();

  constructor(group: GroupKit, log: Log, isLeading: () => boolean) {
    this.group = group;
    this.log = log;
    this.isLeading = isLeading;
  }

  /**
   * Reads keys from a quorum. Each key needs its own round of messages, and thousands at once would keep the
   * new leader from finishing its log recovery. A large set of keys is therefore read in batches, and reading
   * stops once the recovery is complete.
   */
  read(keys: readonly string[], done: (records: QuorumRecords) => void): void {
    const records = new Map<string, CacheRecord | null>();
    const sinceMs = this.group.kit.clock.now().monoMs;
    const stepSize = isLarge(keys.length) ? KEYS_PER_STEP : keys.length;
    const readFrom = (first: number): void => {
      if (first >= keys.length || this.log.recovery.isComplete) return done(records);
      if (!this.isLeading()) return;
      const step = keys.slice(first, first + stepSize);
      let remaining = step.length;
      for (const key of step) {
        this.readKey(key, sinceMs, (newest) => {
          records.set(key, newest);
          if (--remaining === 0) readFrom(first + stepSize);
        });
      }
    };
    readFrom(0);
  }

  oldestMs(): number {
    return oldestOf(this.pending.values(), ({ sinceMs }) => sinceMs);
  }

  tick(nowMs: number): void {
    for (const { round } of this.pending.values()) round.tick(nowMs);
  }

  close(): void {
    for (const { round } of this.pending.values()) round.close();
    this.pending.clear();
  }

  private readKey(key: string, sinceMs: number, done: (newest: CacheRecord | null) => void): void {
    const { pending, log } = this;
    const earlier = pending.get(key);
    if (earlier !== undefined) {
      earlier.sinceMs = Math.min(earlier.sinceMs, sinceMs);
      return void earlier.callbacks.push(done);
    }
    const callbacks = [done];
    const request = { kind: "recover", key, body: { term: log.term } };
    const round: Round = new Round(this.group, request, (from, response) => {
      log.onResponse(from, response);
      if (!round.hasQuorum) return;
      round.close();
      pending.delete(key);
      const newest = Array.from(round.acks.values(), ({ record }) => record).reduce(newerOf);
      for (const callback of callbacks) callback(newest);
    });
    pending.set(key, { round, callbacks, sinceMs });
    round.send();
    round.addOwnAck();
  }
}

export function newerOf(one: CacheRecord | null, other: CacheRecord | null): CacheRecord | null {
  return one === null || (other !== null && isNewer(other, one)) ? other : one;
}
