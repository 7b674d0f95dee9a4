/** The implementation of the `quorum` policy, which `quorum.ts` describes. */
import { sizeOf } from "../base/hooks.ts";
import { IN_FLIGHT } from "../base/in-flight.ts";
import { type CacheError, IndeterminateError } from "../base/errors.ts";
import type { HitSource } from "../base/observe/events.ts";
import { forgottenBy, forgottenVersion } from "../replication/quorum/forgotten.ts";
import type { QuorumCall } from "../replication/quorum/quorum-call.ts";
import { createHybridClock } from "../replication/quorum/hybrid-clock.ts";
import { createLateAnswers, type LateListener } from "../replication/quorum/late-answers.ts";
import { newestRecord } from "../replication/quorum/newest-answer.ts";
import type { Operation } from "../replication/operation.ts";
import { ReadRepair } from "../replication/quorum/read-repair.ts";
import { createRevisions, type Reason } from "../replication/quorum/revisions.ts";
import { isLarger } from "../base/records/record-bytes.ts";
import type { CacheRecord } from "../base/record.ts";
import { isValue } from "../storage/store/stored-value.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../base/version.ts";
import { wallNotSetBack } from "../storage/ttl/wall-watch.ts";
import type { ReadReply, ReadRequest, ReplyMessage, StoreReply, StoreRequest } from "../base/messages.ts";
import type { Found, PolicyNode } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { buryByFill, tombstoneForMiss } from "./bury.ts";
import { fullError, noRoomError, requireFit } from "./capacity.ts";
import { keyText } from "../base/key-names.ts";
import { createTouches, type EndOf } from "./touches.ts";

interface Newest {
  readonly record: CacheRecord;
  readonly source: HitSource;
}

export function createQuorum(kit: PolicyKit): PolicyNode {
  const { self, clock, ttl, timing, incarnation, incarnations, parameters } = kit;
  const { catchUp, handOver, hints, hooks, rpc, store } = kit;
  const { read = 1, write = 1 } = parameters;
  const stamps = createHybridClock({
    nowMs: () => clock.now().wallMs,
    latestMs: wallNotSetBack(clock, timing.stampAheadMs),
    aheadMsMax: timing.stampAheadMs,
  });
  const lateAnswers = createLateAnswers(rpc, clock, {
    patienceMs: timing.deadlineMs,
    lateMsMax: timing.graceMs * IN_FLIGHT.lateAnswers,
    waitingMax: sizeOf(hooks, "lateAnswers"),
    fence: kit.fence,
  });
  const revisions = createRevisions(self, incarnation);
  hooks.holds?.("quorum calls whose late answers are awaited", () => lateAnswers.size());
  kit.underWay.include(() => lateAnswers.oldestMs());
  kit.onStop(() => lateAnswers.stop());

  /**
   * Stores a value, and stores it once more if a replica held a newer version, which may have been acknowledged before this
   * operation began. A newer version in the second round must be concurrent, or the first round would have reported it. Retrying
   * further would let two concurrent writers outbid each other forever.
   */
  async function change(operation: Operation, value: string | null, expireAtMs: number): Promise<void> {
    requireFit(store, operation, value);
    if (!store.hasRoomFor({ key: operation.key, value })) await requireRoom(operation, value);
    const overtaker = await changeOnce(operation, value, expireAtMs);
    if (overtaker !== null) {
      hooks.sometimes("overtaken");
      if (!stamps.observe(overtaker.version.counter)) throw clockBehind(operation, overtaker.quorumCall);
      await changeOnce(operation, value, expireAtMs);
    }
    hooks.crashpoint("before-acknowledge");
  }

  /** If this node is full, the replicas may be too. Checking them first avoids a write with an indeterminate outcome. */
  async function requireRoom(operation: Operation, value: string | null): Promise<void> {
    const { key } = operation;
    const quorumCall = kit.gather(operation, {
      needed: write,
      request: { type: "read", incarnation, request: rpc.nextRequest(), key, wants: "record" },
    });
    await quorumCall.ended;
    const isUseless = (reply: ReplyMessage): boolean =>
      reply.type === "read-reply" &&
      reply.isFull &&
      (reply.record === null || isLarger({ key, value }, reply.record));
    if (quorumCall.isBlockedBy(isUseless)) throw noRoomError(operation);
  }

  /** @returns the newest version that a replica held instead, if any */
  async function changeOnce(
    operation: Operation,
    value: string | null,
    expireAtMs: number,
  ): Promise<{ readonly version: Version; readonly quorumCall: QuorumCall } | null> {
    const { key, number } = operation;
    const version: Version = { counter: stamps.next(), node: self, incarnation };
    hooks.crashpoint("before-store");
    const record = { key, version, value, expireAtMs, operation: number };
    const quorumCall = await storeAtReplicas(operation, record);
    const newest = newestHeld(quorumCall);
    return newest === null ? null : { version: newest, quorumCall };
  }

  function storeAtReplicas(operation: Operation, record: CacheRecord): Promise<QuorumCall> {
    operation.mayHaveHappened = true;
    return replicate(operation, record);
  }

  async function replicate(operation: Operation, record: CacheRecord): Promise<QuorumCall> {
    const quorumCall = kit.gather(operation, {
      needed: write,
      request: { type: "store", incarnation, request: rpc.nextRequest(), record },
      lingers: true,
      outlivesFlush: record.version.revision === undefined,
    });
    const end = await quorumCall.ended;
    report(operation, quorumCall);
    if (end === "refused") throw refusal(operation, quorumCall);
    lateAnswers.add(quorumCall, hintsFor(operation, record, quorumCall.epoch), operation.startedMonoMs);
    return quorumCall;
  }

  /**
   * Stores a revision of the version `seen`. A newer record on a replica rightly supersedes it, so there is no second round.
   * @returns whether no replica held a newer record
   */
  async function revise(
    operation: Operation,
    reason: Reason,
    seen: Version | null,
    value: string | null,
    expireAtMs: number,
  ): Promise<boolean> {
    const { key, number } = operation;
    requireFit(store, operation, value);
    const version = revisions.after(seen, reason, operation.forgotten);
    const record = { key, version, value, expireAtMs, operation: number };
    return newestHeld(await storeAtReplicas(operation, record)) === null;
  }

  function fill(
    operation: Operation,
    value: string | null,
    ttlMs: number,
    seen: Version | null,
  ): Promise<boolean> {
    return revise(operation, value === null ? "burial" : "fill", seen, value, ttl.endMs(operation, ttlMs));
  }

  async function retime(operation: Operation, endOf: EndOf): Promise<boolean> {
    const record = (await readPresent(operation))?.record;
    if (record === undefined || !isValue(record.value) || !isServable(record)) return false;
    await revise(operation, "touch", record.version, record.value, endOf(record));
    return true;
  }

  function hintsFor(operation: Operation, record: CacheRecord, epoch: number): LateListener {
    return {
      onLate() {},
      onSilent(replicas) {
        if (kit.membership.isFlushed(record.key, epoch)) return;
        // The membership may have changed since the request was sent.
        const present = kit.placement.ownersOf(record.key);
        for (const replica of replicas) {
          if (!present.includes(replica)) continue;
          if (hints.add(replica, record, operation.startedMonoMs)) hooks.sometimes("hint-kept");
        }
      },
    };
  }

  /** Returns the newest record among R replicas, even if deleted or expired, and starts read repair for the others. */
  async function readNewest(operation: Operation): Promise<Newest | null> {
    const quorumCall = kit.gather(operation, {
      needed: read,
      request: { type: "read", incarnation, request: rpc.nextRequest(), key: operation.key, wants: "record" },
      lingers: true,
    });
    await quorumCall.ended;
    const record = newestRecord(quorumCall.replies);
    // Look up the local version before read repair updates it.
    const held = store.get(operation.key)?.version ?? null;
    lateAnswers.add(
      quorumCall,
      new ReadRepair(quorumCall, record, repairAfter(quorumCall)),
      operation.startedMonoMs,
    );
    if (record === null) {
      operation.forgotten = forgottenBy(quorumCall);
      return null;
    }
    // Advance the hybrid clock, so that this node's next write sorts after the record it has read.
    stamps.observe(record.version.counter);
    return { record, source: compareMaybeVersions(held, record.version) === 0 ? "local" : "remote" };
  }

  /** Like `readNewest`, but retries if the value expired during the read, since it may have been touched or replaced before that. */
  async function readPresent(operation: Operation): Promise<Newest | null> {
    for (;;) {
      const askedMs = ttl.nowMs();
      const newest = await readNewest(operation);
      // Skip the tombstone if W > R, because writing it would make reads less available.
      const tombstone =
        newest !== null && write <= read
          ? tombstoneForMiss(store, revisions, operation, newest.record)
          : null;
      if (tombstone !== null) {
        await replicate(operation, tombstone);
        return newest;
      }
      if (newest === null || isServable(newest.record) || !ttl.isServable(newest.record, askedMs))
        return newest;
      hooks.sometimes("read-again");
    }
  }

  async function get(operation: Operation): Promise<Found | null> {
    const newest = await readPresent(operation);
    operation.seen = newest === null ? null : newest.record.version;
    if (newest === null) return null;
    const { record, source } = newest;
    const { value, version, expireAtMs } = record;
    // A deleted or expired record is still the newest, so report a miss rather than an older value.
    if (value === null) {
      hooks.sometimes("deleted-read");
      return null;
    }
    if (!isServable(record)) {
      hooks.sometimes("expired-read");
      return null;
    }
    return { value, source, version: formatVersion(version), expireAtMs };
  }

  function isServable(record: CacheRecord): boolean {
    return ttl.isServable(record, ttl.nowMs());
  }

  function repairAfter({ epoch }: QuorumCall): (replica: string, record: CacheRecord) => void {
    return (replica, record) => {
      if (kit.membership.isFlushed(record.key, epoch)) return;
      hooks.sometimes("read-repaired");
      handOver(replica, record);
    };
  }

  function report({ id, key }: Operation, { targets, replies }: QuorumCall): void {
    for (const [place, reply] of replies.entries()) {
      const nodeId = targets[place] as string;
      if (nodeId === self || reply?.type !== "store-reply") continue;
      if (reply.isStored) kit.emit({ type: "cache.replication.success", operation: id, key, nodeId });
      else {
        const error = reply.isAhead === true ? "the stamp is ahead of its clock" : "the store is full";
        kit.emit({ type: "cache.replication.failure", operation: id, key, nodeId, error });
      }
    }
  }

  function answerRead({ request, incarnation: requester, key }: ReadRequest): ReadReply | null {
    if (!catchUp.mayVote(key)) {
      hooks.sometimes("no-vote");
      return null;
    }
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

  /** Stores the record unless its timestamp is implausibly far ahead. Acknowledges it only if this replica may vote. */
  function answerStore(
    from: string,
    { request, incarnation: requester, record }: StoreRequest,
  ): StoreReply | null {
    const isAhead = !isInTime(record);
    if (isAhead) {
      hooks.sometimes("stamp-ahead");
      kit.countStampAhead();
    }
    const isStored = !isAhead && hasRoomFor(record) && store.apply(record);
    hooks.crashpoint(from === self ? "after-own-store" : "before-confirm");
    if (!catchUp.mayVote(record.key)) {
      hooks.sometimes("no-vote");
      return null;
    }
    const newer = isStored ? newerThan(record) : null;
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

  /**
   * Returns a version that supersedes the record: the stored one, or the highest forgotten one. The latter counts because a fill
   * after a miss is versioned after it, and would replace a write with a lower timestamp.
   */
  function newerThan({ key, version }: CacheRecord): Version | null {
    const held = store.get(key)?.version ?? null;
    const newer = compareMaybeVersions(held, version) > 0 ? held : null;
    const forgotten = version.revision === undefined ? store.forgottenEver() : 0;
    // After the clocks are set back, the forgotten counter may stay ahead of them for a long time, so ignore it then.
    if (forgotten < (newer ?? version).counter || !stamps.observe(forgotten)) return newer;
    return forgottenVersion(forgotten, self, incarnation);
  }

  function isInTime({ version }: CacheRecord): boolean {
    return stamps.observe(version.counter);
  }

  /** Replicas check capacity on arrival, because a write in this policy usually has no earlier phase that does. */
  function hasRoomFor(record: CacheRecord): boolean {
    return !store.wants(record) || store.hasRoomFor(record);
  }

  return {
    get,
    set: (operation, value, ttlMs) => change(operation, value, ttl.endMs(operation, ttlMs)),
    delete: (operation) => change(operation, null, operation.startedMs),
    fill,
    bury: buryByFill(get, fill),
    ...createTouches(ttl, retime),
    answer(from, request) {
      if (request.type === "read") return answerRead(request);
      return request.type === "store" ? answerStore(from, request) : null;
    },
    admits: (record) => isInTime(record) && hasRoomFor(record),
  };
}

/** Returns the newest superseding version that a replica reported with its acknowledgement, or null if none did. */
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
