/**
 * Garbage collection of tombstones and expired records.
 *
 * Such a record keeps older versions out, so no replica may drop it alone: an absent replica could resurrect
 * the value that it replaced. Instead one replica asks all others to store the record or a newer one. Once
 * all have confirmed, the record is settled, and an older version can arrive only in a delayed message. After
 * waiting half the grace period for those, the replica tells all to drop the record. Nothing is dropped while
 * one of its replicas is unreachable.
 *
 * As in `QuorumCall`, the confirmations must come from incarnations that were alive at the same time. A
 * restarted replica may have copied an older record from one that had not confirmed yet, which then reports
 * the new incarnation.
 *
 * A replica that misses the drop message keeps its record, which is harmless. It may spread the record again,
 * and later settles it itself. The first replica acts first, and each further one a grace period later.
 *
 * When capacity is short, a barrier replaces both waits (see `early-end.ts`). Before the store fills up, an
 * absent replica is fenced and then left out (see `Fence`).
 */
import { type CacheRecord, isLive } from "../../base/record.ts";
import type { HeldVersion } from "../../base/messages.ts";
import { sizeOf } from "../../base/hooks.ts";
import type { BackgroundKit } from "./background.ts";
import { createDueRecords, type DueRecords } from "./due-records.ts";
import { createEarlyEnd, type EarlyEnd } from "./early-end.ts";
import { firstOf, push, SettleBatch } from "./settle-batch.ts";
import { type Settled, SettledRecords } from "./settled-records.ts";
import { createShortSteps, PAUSE_MS, type ShortSteps } from "./short-steps.ts";
import { compareMaybeVersions, compareVersions } from "../../base/version.ts";
import { recordsOf } from "../../base/state.ts";
import { HEAP_BYTES } from "../../storage/store/heap-budget.ts";

/** A record that is still not handled after this many rounds is reported as overdue. */
const LATE_ROUNDS = 3;

/**
 * The limit on confirmed records that wait to be dropped. Each takes about 200 bytes, so together they take
 * up to a tenth of the heap.
 */
const SETTLED_MAX = HEAP_BYTES / 2048;

export interface CollectionStep {
  readonly dropped: number;
  readonly isMore: boolean;
  /** True if more work will be ready soon. */
  readonly isWaiting?: boolean;
}

export class TombstoneCollector {
  private readonly kit: BackgroundKit;
  private readonly settled: SettledRecords;
  private readonly pageLength: number;
  /** The limit on records dropped in one step. The clock is checked after every `togetherMax` of them. */
  private readonly droppedMax: number;
  private readonly togetherMax: number;
  /**
   * Some confirmed records are skipped because a newer version has replaced them since. After this many
   * skips, the step checks whether its time is up.
   */
  private readonly replacedMax: number;
  private readonly steps: ShortSteps;
  private readonly early: EarlyEnd;
  private readonly due: DueRecords;
  private batch: SettleBatch | null = null;
  private lastSettledMs = -Infinity;

  constructor(kit: BackgroundKit) {
    const { hooks, clock, timing, fence, membership } = kit;
    this.kit = kit;
    this.settled = new SettledRecords(sizeOf(hooks, "placesPerTrim"));
    this.pageLength = sizeOf(hooks, "recordsPerSettling");
    this.droppedMax = sizeOf(hooks, "dropsPerStep");
    this.togetherMax = sizeOf(hooks, "dropsTogether");
    this.replacedMax = sizeOf(hooks, "replacedPerStep");
    this.steps = createShortSteps(clock, timing.graceMs / 16);
    this.early = createEarlyEnd(kit);
    this.due = createDueRecords(
      kit,
      this.steps,
      (record, nowMs) => this.isDue(record, nowMs),
      (nowMs) => {
        const endMs = nowMs - timing.graceMs / 2;
        return this.early.isDue(0)
          ? { valueEndMs: nowMs, tombstoneEndMs: Number.MAX_VALUE }
          : { valueEndMs: endMs, tombstoneEndMs: endMs };
      },
    );
    hooks.holds?.("records past their use", () => this.countLate());
    membership.onMove(() => this.startOver());
    fence?.onLift(() => this.startOver());
    kit.onStop(() => this.giveUp());
  }

  /**
   * Call this periodically. It takes a bounded step: it asks the replicas to confirm due tombstones, and
   * drops confirmed ones.
   */
  step(): CollectionStep {
    const { membership, catchUp, timing, clock } = this.kit;
    if (membership.configuration.previous !== null || !catchUp.isDone()) {
      this.giveUp();
      return { dropped: 0, isMore: false };
    }
    this.steps.begin();
    // Give up on replicas that have not responded by now. Their records are retried in the next scan.
    if (this.batch !== null && this.batch.sinceMs + timing.expiryMs <= clock.now().monoMs) {
      const last = this.batch;
      last.end();
      this.conclude(last);
    }
    this.early.goOn(this.settled.oldest());
    const { dropped, isMore, isWaiting = false } = this.dropSettled();
    if (this.due.found.length === 0 && this.batch === null) this.due.begin();
    const isLooking = this.due.goOn();
    this.askNext();
    this.steps.end();
    return {
      dropped,
      isMore: isMore || isLooking || this.mayAsk(),
      isWaiting: isWaiting || this.early.isWaiting() || this.due.isUnderWay(),
    };
  }

  private isFenced(): boolean {
    return (this.kit.fence?.seal() ?? null) !== null;
  }

  private othersOf(key: string): readonly string[] {
    return this.replicasOf(key).filter((replica) => replica !== this.kit.self);
  }

  private replicasOf(key: string): readonly string[] {
    const replicas = this.kit.membership.ownersOf(key);
    return this.isFenced()
      ? replicas.filter((replica) => this.kit.fence?.excludes(replica) !== true)
      : replicas;
  }

  private isDue(record: CacheRecord, nowMs: number): boolean {
    const { timing, self } = this.kit;
    const { key, version, expireAtMs } = record;
    const isEarly = this.early.isUseless(record, nowMs);
    if ((!isEarly && expireAtMs + timing.graceMs / 2 > nowMs) || this.settled.isSettled(key, version))
      return false;
    const place = this.replicasOf(key).indexOf(self);
    if (place < 0) return false;
    return expireAtMs + (place + 0.5) * timing.graceMs <= nowMs || (isEarly && this.early.isDue(place));
  }

  /**
   * Counts the records that should have been confirmed by all replicas or dropped by now, had all replicas
   * been reachable in recent rounds.
   */
  private countLate(): number {
    const { timing, state, hooks, ttl, clock, membership, self } = this.kit;
    const { graceMs, expiryMs } = timing;
    const records = recordsOf(state).observed();
    const roundMs = Math.floor(records.size / sizeOf(hooks, "recordsPerLook")) * PAUSE_MS;
    // Allow two more scans of the store, because a record may have become collectable just after a scan had
    // passed it.
    const lateMs = LATE_ROUNDS * expiryMs + 2 * roundMs;
    const nowMs = ttl.nowMs() - lateMs;
    const monoMs = clock.now().monoMs - lateMs;
    // After a replica has been unreachable, the backlog of records needs one round trip per batch. While
    // batches keep being confirmed, do not count unconfirmed records as overdue.
    const isWorking = this.batch !== null && clock.now().monoMs - this.lastSettledMs < expiryMs;
    let count = 0;
    for (const { key, version, expireAtMs } of records.values()) {
      if (expireAtMs + graceMs / 2 > nowMs) continue;
      const sinceMs = this.settled.sinceMs(key, version);
      const place = membership.ownersOf(key).indexOf(self);
      // How many grace periods may pass before the record is overdue. Replicas further down the key's list
      // start collecting it later.
      const graces = place === 0 ? 0.5 : place + 1;
      if (sinceMs === null)
        count += !isWorking && place >= 0 && expireAtMs + graces * graceMs <= nowMs ? 1 : 0;
      else if (expireAtMs + graceMs <= nowMs && sinceMs + graceMs / 2 <= monoMs) count++;
    }
    return count;
  }

  private mayAsk(): boolean {
    return this.batch === null && this.due.found.length > 0 && this.settled.length < SETTLED_MAX;
  }

  /**
   * Asks the replicas to confirm the next due records. Keys with a single replica need no request, so the
   * loop continues while the step has time.
   */
  private askNext(): void {
    while (this.mayAsk() && !this.steps.isLong()) {
      const first = firstOf(this.kit, this.due.found);
      this.due.found = this.due.found.slice(first.length);
      // Skip records that were replaced or dropped since they were found, so that they do not spread again.
      const held = this.kit.state.deref().records;
      const records = first.filter(
        ({ key, version }) => compareMaybeVersions(held.get(key)?.version ?? null, version) === 0,
      );
      if (records.length === 0) continue;
      const othersOf = (key: string): readonly string[] => this.othersOf(key);
      const next = new SettleBatch(this.kit, records, othersOf, () => {
        this.conclude(next);
        this.steps.begin();
        // Resume the scan for collectable records now. It was paused until this batch was answered, and
        // should not also wait for the next periodic call.
        while (this.due.found.length === 0 && !this.steps.isLong() && this.due.goOn());
        this.askNext();
        this.steps.end();
      });
      this.batch = next;
      if (!next.start()) this.conclude(next);
    }
  }

  private conclude({ records, answers }: SettleBatch): void {
    this.batch = null;
    const { monoMs } = this.kit.clock.now();
    for (const { key, version } of records) {
      const isHeldByAll = this.othersOf(key).every((replica) => {
        const answer = answers.get(replica);
        if (answer === undefined || answer.incarnation < this.kit.incarnations.latestOf(replica))
          return false;
        return !answer.refused.includes(key);
      });
      if (!isHeldByAll) continue;
      this.settled.add({ key, version, sinceMs: monoMs });
      this.lastSettledMs = monoMs;
    }
  }

  /**
   * Drops the records that all replicas confirmed so long ago that no older version can be in flight. Stops
   * when the step's time is up.
   */
  private dropSettled(): CollectionStep {
    let dropped = 0;
    let isMore = true;
    while (isMore && dropped < this.droppedMax && !this.steps.isLong()) {
      const next = this.dropSome();
      dropped += next.dropped;
      if (next.isWaiting === true) return { ...next, dropped };
      ({ isMore } = next);
    }
    return { dropped, isMore };
  }

  private dropSome(): CollectionStep {
    const { ttl, clock, state, timing } = this.kit;
    const nowMs = ttl.nowMs();
    const { monoMs } = clock.now();
    const { records } = state.deref();
    const dropped: Settled[] = [];
    let replaced = 0;
    let isMore = false;
    // While absent nodes are fenced off, waiting is not enough. Only a barrier confirms that all other nodes
    // still exclude them.
    const waitMs = this.isFenced() ? Infinity : timing.graceMs / 2;
    for (const entry of this.settled.entries()) {
      if (entry.sinceMs + waitMs > monoMs && entry.sinceMs >= this.early.settledUntilMs()) break;
      isMore = dropped.length === this.togetherMax || replaced === this.replacedMax;
      if (isMore) break;
      const record = records.get(entry.key);
      // Discard the entry if its record was replaced, or its evicted value came back from a peer. It would
      // block later barriers.
      if (
        record === undefined ||
        isLive(record, nowMs) ||
        compareVersions(record.version, entry.version) !== 0
      ) {
        this.settled.delete(entry.key);
        replaced++;
      } else if (this.kit.evictions?.isPending(entry.key) === true) {
        // Wait until the eviction is logged, or replaying the write-ahead log would bring the value back.
        return { dropped: this.forget(dropped), isMore: false, isWaiting: true };
      } else if (record.expireAtMs + timing.graceMs <= nowMs || this.early.isUseless(record, nowMs)) {
        this.settled.delete(entry.key);
        dropped.push(entry);
      }
    }
    return { dropped: this.forget(dropped), isMore };
  }

  private forget(dropped: readonly Settled[]): number {
    const { hooks, rpc, store, incarnation } = this.kit;
    this.settled.trim();
    if (dropped.length === 0) return 0;
    const byReplica = new Map<string, HeldVersion[]>();
    for (const { key, version } of dropped) {
      for (const replica of this.othersOf(key)) push(byReplica, replica, { key, version });
    }
    hooks.sometimes("forgotten-together");
    for (const [replica, held] of byReplica) {
      for (let start = 0; start < held.length; start += this.pageLength) {
        const page = held.slice(start, start + this.pageLength);
        const request = rpc.nextRequest();
        rpc.send(replica, rpc.encode({ type: "forget", incarnation, request, held: page }));
      }
    }
    return store.drop(dropped);
  }

  private giveUp(): void {
    this.early.giveUp();
    this.batch?.end();
    this.batch = null;
    this.due.giveUp();
  }

  /** Discards all confirmations, because the set of replicas has changed. */
  private startOver(): void {
    this.giveUp();
    this.settled.clear();
  }
}
