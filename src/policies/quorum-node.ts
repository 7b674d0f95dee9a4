import { sizeOf } from "../base/hooks.ts";
import { IN_FLIGHT } from "../base/in-flight.ts";
import { type CacheError, IndeterminateError } from "../base/errors.ts";
import type { HitSource } from "../base/observe/events.ts";
import { forgottenBy, forgottenVersion } from "../replication/quorum/forgotten.ts";
import type { QuorumCall } from "../replication/quorum/quorum-call.ts";
import { HybridClock } from "../replication/quorum/hybrid-clock.ts";
import {
  createLateAnswers,
  type LateAnswers,
  type LateListener,
} from "../replication/quorum/late-answers.ts";
import { newestRecord } from "../replication/quorum/newest-answer.ts";
import type { Operation } from "../replication/operation.ts";
import { ReadRepair } from "../replication/quorum/read-repair.ts";
import { createRevisions, type Reason, type Revisions } from "../replication/quorum/revisions.ts";
import { isLarger } from "../base/records/record-bytes.ts";
import type { CacheRecord } from "../base/record.ts";
import { isValue } from "../storage/store/stored-value.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../base/version.ts";
import { wallNotSetBack } from "../storage/ttl/wall-watch.ts";
import type { ReadReply, ReadRequest, ReplyMessage, StoreReply, StoreRequest } from "../base/messages.ts";
import type { Found, PolicyNode } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { tombstoneForMiss } from "./bury.ts";
import { fullError, noCapacityError, requireFit } from "./capacity.ts";
import { keyText } from "../base/key-names.ts";
import { type Coordinator, operationsOf } from "./coordinator.ts";
import { assertQuorum, assertRises } from "./assertions.ts";
import type { EndOf } from "./touches.ts";

interface Newest {
  readonly record: CacheRecord;
  readonly source: HitSource;
}

export function createQuorum(kit: PolicyKit): PolicyNode {
  const { clock, ttl, timing } = kit;
  const stamps = new HybridClock({
    nowMs: () => clock.now().wallMs,
    latestMs: wallNotSetBack(clock, timing.stampAheadMs),
    aheadMsMax: timing.stampAheadMs,
  });
  const coordinator = new QuorumCoordinator(kit, stamps);
  const replica = new QuorumReplica(kit, stamps);
  return {
    ...operationsOf(coordinator, ttl),
    answer(from, request) {
      if (request.type === "read") return replica.answerRead(request);
      return request.type === "store" ? replica.answerStore(from, request) : null;
    },
    admits: (record) => replica.isInTime(record) && replica.hasCapacityFor(record),
  };
}

class QuorumCoordinator implements Coordinator {
  private readonly kit: PolicyKit;
  private readonly stamps: HybridClock;
  private readonly readQuorum: number;
  private readonly writeQuorum: number;
  private readonly lateAnswers: LateAnswers;
  private readonly revisions: Revisions;
  /** The highest timestamp that this node has written with, or that has superseded one of its writes. */
  private lastStamp = 0;

  constructor(kit: PolicyKit, stamps: HybridClock) {
    const { rpc, clock, timing, hooks, self, incarnation } = kit;
    this.kit = kit;
    this.stamps = stamps;
    this.readQuorum = kit.parameters["read"] ?? 1;
    this.writeQuorum = kit.parameters["write"] ?? 1;
    this.lateAnswers = createLateAnswers(rpc, clock, {
      patienceMs: timing.deadlineMs,
      lateMsMax: timing.graceMs * IN_FLIGHT.lateAnswers,
      waitingMax: sizeOf(hooks, "lateAnswers"),
      fence: kit.fence,
    });
    this.revisions = createRevisions(self, incarnation);
    hooks.holds?.("quorum calls whose late answers are awaited", () => this.lateAnswers.size());
    kit.underWay.include(() => this.lateAnswers.oldestMs());
    kit.onStop(() => this.lateAnswers.stop());
  }

  /**
   * Stores a value, and stores it once more if a replica held a newer version, which may have been
   * acknowledged before this operation began. A newer version in the second round must be concurrent, or the
   * first round would have reported it. Retrying further would let two concurrent writers outbid each other
   * forever.
   */
  async write(operation: Operation, value: string | null, expireAtMs: number): Promise<void> {
    const { store, hooks } = this.kit;
    requireFit(store, operation, value);
    if (!store.hasRoomFor({ key: operation.key, value })) await this.requireCapacity(operation, value);
    const overtaker = await this.writeOnce(operation, value, expireAtMs);
    if (overtaker !== null) {
      hooks.sometimes("overtaken");
      if (!this.stamps.observe(overtaker.version.counter)) throw clockBehind(operation, overtaker.quorumCall);
      this.lastStamp = Math.max(this.lastStamp, overtaker.version.counter);
      await this.writeOnce(operation, value, expireAtMs);
    }
    hooks.crashpoint("before-acknowledge");
  }

  fill(operation: Operation, value: string | null, ttlMs: number, seen: Version | null): Promise<boolean> {
    const reason = value === null ? "burial" : "fill";
    return this.revise(operation, reason, seen, value, this.kit.ttl.endMs(operation, ttlMs));
  }

  async retime(operation: Operation, endOf: EndOf): Promise<boolean> {
    const record = (await this.readPresent(operation))?.record;
    if (record === undefined || !isValue(record.value) || !this.isServable(record)) return false;
    await this.revise(operation, "touch", record.version, record.value, endOf(record));
    return true;
  }

  async get(operation: Operation): Promise<Found | null> {
    const newest = await this.readPresent(operation);
    operation.seen = newest === null ? null : newest.record.version;
    operation.seenRecord = newest?.record ?? null;
    if (newest === null) return null;
    const { record, source } = newest;
    const { value, version, expireAtMs } = record;
    // A deleted or expired record is still the newest, so report a miss rather than an older value.
    if (value === null) {
      this.kit.hooks.sometimes("deleted-read");
      return null;
    }
    if (!this.isServable(record)) {
      this.kit.hooks.sometimes("expired-read");
      return null;
    }
    return { value, source, version: formatVersion(version), expireAtMs };
  }

  /**
   * Asks the replicas whether they have room for the value, and throws if too few do. This is called when
   * this node is full, because its replicas may be too, and a partly stored write would have an indeterminate
   * outcome.
   */
  private async requireCapacity(operation: Operation, value: string | null): Promise<void> {
    const { incarnation, rpc } = this.kit;
    const { key } = operation;
    const quorumCall = this.kit.gather(operation, {
      needed: this.writeQuorum,
      request: { type: "read", incarnation, request: rpc.nextRequest(), key, wants: "record" },
    });
    await quorumCall.ended;
    const isUseless = (reply: ReplyMessage): boolean =>
      reply.type === "read-reply" &&
      reply.isFull &&
      (reply.record === null || isLarger({ key, value }, reply.record));
    if (quorumCall.isBlockedBy(isUseless)) throw noCapacityError(operation);
  }

  private async writeOnce(
    operation: Operation,
    value: string | null,
    expireAtMs: number,
  ): Promise<{ readonly version: Version; readonly quorumCall: QuorumCall } | null> {
    const { self, incarnation, hooks } = this.kit;
    const { key, number } = operation;
    const version: Version = { counter: this.stamps.next(), node: self, incarnation };
    assertRises(this.kit, operation, version.counter, this.lastStamp);
    this.lastStamp = version.counter;
    hooks.crashpoint("before-store");
    const record = { key, version, value, expireAtMs, operation: number };
    const quorumCall = await this.storeAtReplicas(operation, record);
    const newest = newestHeld(quorumCall);
    return newest === null ? null : { version: newest, quorumCall };
  }

  private storeAtReplicas(operation: Operation, record: CacheRecord): Promise<QuorumCall> {
    operation.mayHaveHappened = true;
    return this.replicate(operation, record);
  }

  private async replicate(operation: Operation, record: CacheRecord): Promise<QuorumCall> {
    const { incarnation, rpc } = this.kit;
    const quorumCall = this.kit.gather(operation, {
      needed: this.writeQuorum,
      request: { type: "store", incarnation, request: rpc.nextRequest(), record },
      lingers: true,
      outlivesFlush: record.version.revision === undefined,
    });
    const end = await quorumCall.ended;
    assertQuorum(this.kit, operation, quorumCall, this.writeQuorum);
    this.report(operation, quorumCall);
    if (end === "refused") throw refusal(operation, quorumCall);
    this.lateAnswers.add(
      quorumCall,
      this.hintsFor(operation, record, quorumCall.epoch),
      operation.startedMonoMs,
    );
    return quorumCall;
  }

  /**
   * Stores a record whose version is derived from the version `seen`, and sorts just after it. Unlike
   * `write`, it makes no second attempt, because a newer record on a replica should win.
   * @returns whether no replica held a newer record
   */
  private async revise(
    operation: Operation,
    reason: Reason,
    seen: Version | null,
    value: string | null,
    expireAtMs: number,
  ): Promise<boolean> {
    const { key, number } = operation;
    requireFit(this.kit.store, operation, value);
    const version = this.revisions.after(seen, reason, operation.forgotten);
    const record = { key, version, value, expireAtMs, operation: number };
    return newestHeld(await this.storeAtReplicas(operation, record)) === null;
  }

  private hintsFor(operation: Operation, record: CacheRecord, epoch: number): LateListener {
    const { membership, placement, hints, hooks } = this.kit;
    return {
      onLate() {},
      onSilent(replicas) {
        if (membership.isFlushed(record.key, epoch)) return;
        // Look up the key's replicas again, because the membership may have changed since the request was
        // sent.
        const present = placement.ownersOf(record.key);
        for (const replica of replicas) {
          if (!present.includes(replica)) continue;
          if (hints.add(replica, record, operation.startedMonoMs, operation.labels))
            hooks.sometimes("hint-kept");
        }
      },
    };
  }

  /**
   * Returns the newest record among R replicas, even if deleted or expired, and starts read repair for the
   * others.
   */
  private async readNewest(operation: Operation): Promise<Newest | null> {
    const { incarnation, rpc, store } = this.kit;
    // An idle node should await nothing, so a background read repairs only the replicas that it has counted.
    const lingers = operation.isBackground !== true;
    const quorumCall = this.kit.gather(operation, {
      needed: this.readQuorum,
      request: { type: "read", incarnation, request: rpc.nextRequest(), key: operation.key, wants: "record" },
      lingers,
    });
    await quorumCall.ended;
    assertQuorum(this.kit, operation, quorumCall, this.readQuorum);
    const record = newestRecord(quorumCall.replies);
    // Look up the local version before read repair updates it.
    const held = store.get(operation.key)?.version ?? null;
    const repair = new ReadRepair(quorumCall, record, this.repairAfter(quorumCall));
    if (lingers) this.lateAnswers.add(quorumCall, repair, operation.startedMonoMs);
    if (record === null) {
      operation.forgotten = forgottenBy(quorumCall);
      return null;
    }
    // Advance the hybrid clock, so that this node's next write sorts after the record it has read.
    this.stamps.observe(record.version.counter);
    return { record, source: compareMaybeVersions(held, record.version) === 0 ? "local" : "remote" };
  }

  /**
   * Like `readNewest`, but retries if the value expired during the read, since it may have been touched or
   * replaced before that.
   */
  private async readPresent(operation: Operation): Promise<Newest | null> {
    const { ttl, store, hooks } = this.kit;
    for (;;) {
      const askedMs = ttl.nowMs();
      const newest = await this.readNewest(operation);
      // A read that finds an evicted value writes a tombstone for it. It skips this if the write quorum is
      // larger than the read quorum, because reads would then need more replicas to be available.
      const tombstone =
        newest !== null && this.writeQuorum <= this.readQuorum
          ? tombstoneForMiss(store, this.revisions, operation, newest.record)
          : null;
      if (tombstone !== null) {
        await this.replicate(operation, tombstone);
        return newest;
      }
      if (newest === null || this.isServable(newest.record) || !ttl.isServable(newest.record, askedMs))
        return newest;
      hooks.sometimes("read-again");
    }
  }

  private isServable(record: CacheRecord): boolean {
    return this.kit.ttl.isServable(record, this.kit.ttl.nowMs());
  }

  private repairAfter({ epoch }: QuorumCall): (replica: string, record: CacheRecord) => void {
    return (replica, record) => {
      if (this.kit.membership.isFlushed(record.key, epoch)) return;
      this.kit.hooks.sometimes("read-repaired");
      this.kit.handOver(replica, record);
    };
  }

  private report({ id, key, requestContext }: Operation, { targets, replies }: QuorumCall): void {
    for (const [place, reply] of replies.entries()) {
      const nodeId = targets[place] as string;
      if (nodeId === this.kit.self || reply?.type !== "store-reply") continue;
      if (reply.isStored)
        this.kit.emit({ type: "cache.replication.success", operation: id, key, nodeId }, requestContext);
      else {
        const error = reply.isAhead === true ? "the stamp is ahead of its clock" : "the store is full";
        this.kit.emit(
          { type: "cache.replication.failure", operation: id, key, nodeId, error },
          requestContext,
        );
      }
    }
  }
}

class QuorumReplica {
  private readonly kit: PolicyKit;
  private readonly stamps: HybridClock;

  constructor(kit: PolicyKit, stamps: HybridClock) {
    this.kit = kit;
    this.stamps = stamps;
  }

  answerRead({ request, incarnation: requester, key }: ReadRequest): ReadReply | null {
    const { catchUp, hooks, store, incarnation, incarnations, self } = this.kit;
    if (!catchUp.mayVote(key)) {
      hooks.sometimes("no-vote");
      return null;
    }
    hooks.served?.("read");
    const record = store.get(key) ?? null;
    return {
      type: "read-reply",
      incarnation,
      request,
      requester,
      known: incarnations.restarted,
      version: record === null ? forgottenVersion(store.forgotten(), self, incarnation) : record.version,
      record,
      isFull: store.isFull(record ?? undefined),
    };
  }

  /**
   * Stores the record unless its timestamp is implausibly far ahead. Acknowledges it only if this replica may
   * vote.
   */
  answerStore(from: string, { request, incarnation: requester, record }: StoreRequest): StoreReply | null {
    const { hooks, store, self, catchUp, incarnation, incarnations } = this.kit;
    const isAhead = !this.isInTime(record);
    if (isAhead) {
      hooks.sometimes("stamp-ahead");
      this.kit.countStampAhead();
    }
    const isStored = !isAhead && this.hasCapacityFor(record) && store.apply(record);
    hooks.crashpoint(from === self ? "after-own-store" : "before-confirm");
    if (!catchUp.mayVote(record.key)) {
      hooks.sometimes("no-vote");
      return null;
    }
    const newer = isStored ? this.newerThan(record) : null;
    return {
      type: "store-reply",
      incarnation,
      request,
      requester,
      known: incarnations.restarted,
      isStored,
      ...(isAhead && { isAhead }),
      ...(newer !== null && { newer }),
    };
  }

  isInTime({ version }: CacheRecord): boolean {
    return this.stamps.observe(version.counter);
  }

  /**
   * Replicas check capacity on arrival, because a write in this policy usually has no earlier phase that
   * does.
   */
  hasCapacityFor(record: CacheRecord): boolean {
    return !this.kit.store.wants(record) || this.kit.store.hasRoomFor(record);
  }

  /**
   * Returns a version that is newer than the record's, or null: either the stored version, or the highest
   * version that was garbage-collected. The latter matters because a value loaded after a miss is ordered
   * after it, and would replace a write with a lower timestamp.
   */
  private newerThan({ key, version }: CacheRecord): Version | null {
    const { store, self, incarnation } = this.kit;
    const held = store.get(key)?.version ?? null;
    const newer = compareMaybeVersions(held, version) > 0 ? held : null;
    const forgotten = version.revision === undefined ? store.forgottenEver() : 0;
    // `forgotten` is the highest version counter among the records that the store has purged. Ignore it if it
    // is older than the known version, or too far ahead of the clock, as it may be for a long time after the
    // clock is set back.
    if (forgotten < (newer ?? version).counter || !this.stamps.observe(forgotten)) return newer;
    return forgottenVersion(forgotten, self, incarnation);
  }
}

/**
 * Returns the newest superseding version that a replica reported with its acknowledgement, or null if none
 * did.
 */
function newestHeld({ replies }: QuorumCall): Version | null {
  let newest: Version | null = null;
  for (const reply of replies) {
    if (reply?.type !== "store-reply" || reply.newer === undefined) continue;
    if (newest === null || compareVersions(reply.newer, newest) > 0) newest = reply.newer;
  }
  return newest;
}

function refusal(operation: Operation, quorumCall: QuorumCall): CacheError {
  const isAhead = quorumCall.replies.some((reply) => reply?.type === "store-reply" && reply.isAhead === true);
  if (!isAhead) return fullError(operation, quorumCall);
  const problem =
    `owners of ${keyText(operation.key)} refused a stamp that is ahead of their clocks; set this node's clock right and restart it, or raise ` +
    "clockSkewMs. Some may have kept the write";
  return new IndeterminateError(problem, quorumCall.answers());
}

function clockBehind({ key }: Operation, quorumCall: QuorumCall): IndeterminateError {
  const problem =
    `${keyText(key)} has a newer record, with a stamp ahead of this node's clock; set the clock right, or raise ` +
    "clockSkewMs. The write may have happened before that record";
  return new IndeterminateError(problem, quorumCall.answers());
}
