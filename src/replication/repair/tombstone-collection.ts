/**
 * How the replicas of a key forget what is past its use: a tombstone, or a value whose time is over.
 *
 * Such a record keeps older ones out. So nobody drops it by himself, however long ago it ended: a replica that was away
 * may still hold what it has replaced, and would bring that back. One replica, the first at first, asks all the others to
 * hold the record, or a newer one of its key. When every one of them has confirmed, no replica holds anything older, and
 * none can get it any more but from a message that was under way by then. That is waited for, half the grace; then all
 * are told that they may drop the record. While a replica cannot be heard, what it may have missed is kept.
 *
 * The confirmations must come from incarnations that were alive together, as in `QuorumCall`: a replica that has restarted may have
 * taken over an older record from another one that had not confirmed yet. That one then reports the newer incarnation.
 *
 * A replica that is not notified keeps its record, which does no harm: it may give it to others again, and settles it in its turn,
 * one grace later for each place among the replicas.
 *
 * When room is short nobody waits that long: neither for the grace, nor for messages that may be under way. These are made
 * harmless instead, see `early-end.ts`. Before the store fills up, an absent replica is fenced, and then left out: see `Fence`.
 */
import { type CacheRecord, isLive } from "../../base/record.ts";
import type { HeldVersion } from "../../base/messages.ts";
import { sizeOf } from "../../base/hooks.ts";
import type { BackgroundKit } from "./background.ts";
import { createDueRecords } from "./due-records.ts";
import { createEarlyEnd } from "./early-end.ts";
import { firstOf, push, SettleBatch } from "./settle-batch.ts";
import { type Settled, SettledRecords } from "./settled-records.ts";
import { createShortSteps, PAUSE_MS } from "./short-steps.ts";
import { compareMaybeVersions, compareVersions } from "../../base/version.ts";
import { recordsOf } from "../../base/state.ts";
import { HEAP_BYTES } from "../../storage/store/heap-room.ts";

/** After so many rounds nothing waits for the next one any more. */
const LATE_ROUNDS = 3;

/** An entry takes about 200 bytes, so all of them take up to a tenth of the heap. */
const SETTLED_MAX = HEAP_BYTES / 2048;

export interface CollectionStep {
  readonly dropped: number;
  /** There is more to do at once. */
  readonly isMore: boolean;
  /** There is more to do soon. */
  readonly isWaiting?: boolean;
}

/** Call it now and then: settles what is due, and drops what is settled, in steps that are short however many there are. */
export function createTombstoneCollection(kit: BackgroundKit): () => CollectionStep {
  const { clock, timing, ttl, self, state, store, membership, incarnations, catchUp, rpc, hooks } = kit;
  const settled = new SettledRecords(sizeOf(hooks, "placesPerTrim"));
  const pageLength = sizeOf(hooks, "recordsPerSettling");
  /** How many records one step drops, at most, and how many of them before it looks at the time. */
  const droppedMax = sizeOf(hooks, "dropsPerStep");
  const togetherMax = sizeOf(hooks, "dropsTogether");
  /** How many are passed over before that, at most, that were replaced since they were settled. */
  const replacedMax = sizeOf(hooks, "replacedPerStep");
  const steps = createShortSteps(clock, timing.graceMs / 16);
  const early = createEarlyEnd(kit);
  const due = createDueRecords(kit, steps, isDue, (nowMs) => {
    const endMs = nowMs - timing.graceMs / 2;
    return early.isDue(0)
      ? { valueEndMs: nowMs, tombstoneEndMs: Number.MAX_VALUE }
      : { valueEndMs: endMs, tombstoneEndMs: endMs };
  });
  let batch: SettleBatch | null = null;
  let lastSettledMs = -Infinity;
  hooks.holds?.("records past their use", countLate);

  const { fence } = kit;
  const isFenced = (): boolean => fence !== undefined && fence.seal() !== null;
  const othersOf = (key: string): readonly string[] => replicasOf(key).filter((replica) => replica !== self);

  function replicasOf(key: string): readonly string[] {
    const replicas = membership.ownersOf(key);
    return isFenced() ? replicas.filter((replica) => fence?.excludes(replica) !== true) : replicas;
  }

  function isDue(record: CacheRecord, nowMs: number): boolean {
    const { key, version, expireAtMs } = record;
    const isEarly = early.isUseless(record, nowMs);
    if ((!isEarly && expireAtMs + timing.graceMs / 2 > nowMs) || settled.isSettled(key, version))
      return false;
    const place = replicasOf(key).indexOf(self);
    if (place < 0) return false;
    return expireAtMs + (place + 0.5) * timing.graceMs <= nowMs || (isEarly && early.isDue(place));
  }

  /** What would be settled or dropped by now if this node could reach all others for the last rounds. */
  function countLate(): number {
    const { graceMs, expiryMs } = timing;
    const records = recordsOf(state).observed();
    const roundMs = Math.floor(records.size / sizeOf(hooks, "recordsPerLook")) * PAUSE_MS;
    // A record may have become due just after a round had looked at it.
    const lateMs = LATE_ROUNDS * expiryMs + 2 * roundMs;
    const nowMs = ttl.nowMs() - lateMs;
    const monoMs = clock.now().monoMs - lateMs;
    // What has piled up while a replica was away takes a round trip for each page.
    const isWorking = batch !== null && clock.now().monoMs - lastSettledMs < expiryMs;
    let count = 0;
    for (const { key, version, expireAtMs } of records.values()) {
      if (expireAtMs + graceMs / 2 > nowMs) continue;
      const sinceMs = settled.sinceMs(key, version);
      const place = membership.ownersOf(key).indexOf(self);
      // The next replicas begin later, and may have just begun.
      const graces = place === 0 ? 0.5 : place + 1;
      if (sinceMs === null)
        count += !isWorking && place >= 0 && expireAtMs + graces * graceMs <= nowMs ? 1 : 0;
      else if (expireAtMs + graceMs <= nowMs && sinceMs + graceMs / 2 <= monoMs) count++;
    }
    return count;
  }

  function mayAsk(): boolean {
    return batch === null && due.found.length > 0 && settled.length < SETTLED_MAX;
  }

  /** Asks about the next ones. Where a key has one replica there is nobody to ask, and it goes on while the step is short. */
  function askNext(): void {
    while (mayAsk() && !steps.isLong()) {
      const first = firstOf(kit, due.found);
      due.found = due.found.slice(first.length);
      // What was replaced or dropped since it was found must not be given to others again.
      const held = state.deref().records;
      const records = first.filter(
        ({ key, version }) => compareMaybeVersions(held.get(key)?.version ?? null, version) === 0,
      );
      if (records.length === 0) continue;
      const next = new SettleBatch(kit, records, othersOf, () => {
        conclude(next);
        steps.begin();
        // The round has waited for this answer, and should not wait for the next step as well.
        while (due.found.length === 0 && !steps.isLong() && due.goOn());
        askNext();
        steps.end();
      });
      batch = next;
      if (!next.start()) conclude(next);
    }
  }

  function conclude({ records, answers }: SettleBatch): void {
    batch = null;
    const { monoMs } = clock.now();
    for (const { key, version } of records) {
      const isHeldByAll = othersOf(key).every((replica) => {
        const answer = answers.get(replica);
        if (answer === undefined || answer.incarnation < incarnations.latestOf(replica)) return false;
        return !answer.refused.includes(key);
      });
      if (!isHeldByAll) continue;
      settled.add({ key, version, sinceMs: monoMs });
      lastSettledMs = monoMs;
    }
  }

  /** What was settled so long ago that nothing can be under way any more that it kept out, while the step is short. */
  function dropSettled(): CollectionStep {
    let dropped = 0;
    let isMore = true;
    while (isMore && dropped < droppedMax && !steps.isLong()) {
      const next = dropSome();
      dropped += next.dropped;
      if (next.isWaiting === true) return { ...next, dropped };
      ({ isMore } = next);
    }
    return { dropped, isMore };
  }

  function dropSome(): CollectionStep {
    const nowMs = ttl.nowMs();
    const { monoMs } = clock.now();
    const { records } = state.deref();
    const dropped: Settled[] = [];
    let replaced = 0;
    let isMore = false;
    // Only a barrier shows that the other nodes still have the fence.
    const waitMs = isFenced() ? Infinity : timing.graceMs / 2;
    for (const entry of settled.entries()) {
      if (entry.sinceMs + waitMs > monoMs && entry.sinceMs >= early.settledUntilMs()) break;
      isMore = dropped.length === togetherMax || replaced === replacedMax;
      if (isMore) break;
      const record = records.get(entry.key);
      // An evicted value may have come back from a peer. Its entry would keep later ones from getting a barrier.
      if (
        record === undefined ||
        isLive(record, nowMs) ||
        compareVersions(record.version, entry.version) !== 0
      ) {
        settled.delete(entry.key);
        replaced++;
      } else if (kit.evictions?.isPending(entry.key) === true) {
        // The log would bring the value back.
        return { dropped: forget(dropped), isMore: false, isWaiting: true };
      } else if (record.expireAtMs + timing.graceMs <= nowMs || early.isUseless(record, nowMs)) {
        settled.delete(entry.key);
        dropped.push(entry);
      }
    }
    return { dropped: forget(dropped), isMore };
  }

  /** Drops the records at all replicas. Returns how many this node has dropped. */
  function forget(dropped: readonly Settled[]): number {
    settled.trim();
    if (dropped.length === 0) return 0;
    const byReplica = new Map<string, HeldVersion[]>();
    for (const { key, version } of dropped) {
      for (const replica of othersOf(key)) push(byReplica, replica, { key, version });
    }
    hooks.sometimes("forgotten-together");
    const { incarnation } = kit;
    for (const [replica, held] of byReplica) {
      for (let start = 0; start < held.length; start += pageLength) {
        const page = held.slice(start, start + pageLength);
        const request = rpc.nextRequest();
        rpc.send(replica, rpc.encode({ type: "forget", incarnation, request, held: page }));
      }
    }
    return store.drop(dropped);
  }

  function giveUp(): void {
    early.giveUp();
    batch?.end();
    batch = null;
    due.giveUp();
  }

  /** Other replicas must confirm from now on. */
  function startOver(): void {
    giveUp();
    settled.clear();
  }

  membership.onMove(startOver);
  fence?.onLift(startOver);
  kit.onStop(giveUp);

  return () => {
    if (membership.configuration.previous !== null || !catchUp.isDone()) {
      giveUp();
      return { dropped: 0, isMore: false };
    }
    steps.begin();
    // Who has not answered by now is asked again when all others' records have had their turn.
    if (batch !== null && batch.sinceMs + timing.expiryMs <= clock.now().monoMs) {
      const last = batch;
      last.end();
      conclude(last);
    }
    early.goOn(settled.oldest());
    const { dropped, isMore, isWaiting = false } = dropSettled();
    if (due.found.length === 0 && batch === null) due.begin();
    const isLooking = due.goOn();
    askNext();
    steps.end();
    return {
      dropped,
      isMore: isMore || isLooking || mayAsk(),
      isWaiting: isWaiting || early.isWaiting() || due.isUnderWay(),
    };
  };
}
