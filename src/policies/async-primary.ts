/**
 * Asynchronous primary-backup replication. One replica of each key orders its writes, acknowledges them once
 * it has stored them, and replicates them afterwards. Epochs that belong to one node each follow L. Lamport,
 * "The part-time parliament" (TOCS 1998).
 *
 * Any node forwards a request to the key's primary, the first replica that it does not suspect, so an
 * operation takes one round trip. Each write costs N - 1 background messages and as many acknowledgements. A
 * missed write is resent or repaired.
 *
 * A key is linearizable as long as each primary hands it over to the next. After two failed pings in a row,
 * the next replica takes over (see `Leadership`). If it cannot reach the old primary, an acknowledged write
 * that no reachable replica has is lost, or reappears later as older than the writes since. A wrongly
 * suspected, unreachable primary keeps serving until it learns of its successor: its reads may be stale and
 * its writes lost, which it then counts (`cache.failover.deposed`). A replica that restarts empty may have
 * held the only copy of a write. Replicas always converge, because versions compare by epoch and sequence,
 * and a newer record is never overwritten.
 *
 * A node that stops gracefully needs no failure detector. It redirects requests to the next replica, which
 * takes each key over from it, or from the copy of its records once it has left (see `Retirement`).
 *
 * On a membership change, a key's new first replica takes it over, on the first request or in bulk before the
 * change completes (see `Rights`). The change does not wait for suspected members, so writes that only they
 * hold may be lost.
 *
 * With a write-ahead log, a write is acknowledged once it is on the primary's disk. A primary that restarts
 * before it is suspected takes its keys over like any replica, and continues from the epoch and sequence in
 * its records. So a crash loses nothing, even if all nodes crash at once.
 *
 * Duplicate requests are executed once (see `asking.ts`), so nodes may retry. After a failover, a request may
 * be executed again.
 */
import { StoreFullError } from "../base/errors.ts";
import { DEFAULT_HEALTH } from "../base/observe/node-health.ts";
import type { Operation } from "../replication/operation.ts";
import { countDeposed, countTakeover } from "../base/observe/counting.ts";
import { type AskPrimary, createAsking } from "./primary/asking.ts";
import { epochOf } from "./primary/epochs.ts";
import { Leadership } from "./primary/leadership.ts";
import { type PrimaryReply, type AskKind, isAsk, readAsk, readBase, readEpoch } from "./primary/messages.ts";
import { Primary } from "./primary/serving.ts";
import { createWriteStream, type WriteStream } from "./primary/stream.ts";
import type { CacheRecord } from "../base/record.ts";
import { formatVersion, type Version } from "../base/version.ts";
import type { Json, PolicyReply, PolicyRequest } from "../base/messages.ts";
import { replyTo } from "../replication/policy-bodies.ts";
import type { Found, Policy, PolicyNode, PolicyPromise } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { buryByFill } from "./bury.ts";
import { NODE_PROMISES, STANDARD_FEATURES, tombstoneClockBounds } from "./guarantees.ts";
import { REPLICAS_REACH } from "./reach.ts";
import { keyText } from "../base/key-names.ts";
import { isValue } from "../storage/store/stored-value.ts";
import { createTouches, type EndOf } from "./touches.ts";

/** Guarantees that hold as long as every new primary has reached the previous one. */
const WHILE_HANDED_OVER: readonly PolicyPromise[] = ["linearizable", "acknowledged-writes-survive"];

export const asyncPrimary: Policy = {
  name: "async-primary",
  summary:
    "the first live replica of a key orders its writes, acknowledges at once and replicates in the background; " +
    "linearizable until a failover, which may lose the last acknowledged writes; compare-and-set",
  promises: ["no-expired-hit", "replicas-converge", ...NODE_PROMISES],
  promisesUntil: {
    "failed-over": WHILE_HANDED_OVER,
    "took-over-part": WHILE_HANDED_OVER,
    "memory-lost": WHILE_HANDED_OVER,
  },
  handover: (replication) => ({ givers: replication, takers: replication, isBestEffort: true }),
  faultBudget: {
    summary:
      "no replica lost: the first replica of a key must be up, and must answer one of two pings in a row, for its " +
      "acknowledged writes to survive; any loss, duplication and delay within that limit; beyond it replicas still " +
      "converge; with a write-ahead log it may crash as well, even all at once, if it is back before it is suspected and its " +
      "disk keeps what it synced",
    lossMax: 0.02,
    clockBounds: tombstoneClockBounds,
    // Recovery waits for health checks, which move the primary role twice: away from the unresponsive node,
    // and later back to it.
    recoveryMs: ({ timing, health }) => (1 + health.healthyAfter) * timing.healthMs,
    ownersLost: () => 0,
    replicasNeeded: () => ({ read: 1, write: 1 }),
    needs: "primary",
  },
  failoverTiming: (failoverMs, { suspectedAfter = DEFAULT_HEALTH.suspectedAfter }) => ({
    healthMs: Math.ceil(failoverMs / suspectedAfter),
  }),
  roundTrips: { get: 1, set: 1, delete: 1, touch: 1, fill: 1, compareAndSet: 1, asked: 1 },
  reach: [
    ...REPLICAS_REACH,
    "read-again",
    "failed-over",
    "handed-over",
    "took-over-part",
    "memory-lost",
    "led-by-right",
    "tail-lost",
    "outdated-primary",
    "sent-elsewhere",
    "asked-twice",
    "stream-overflow",
    "policy",
    "policy-reply",
  ],
  background: ["expiry", "health", "statistics", "repair"],
  ...STANDARD_FEATURES,
  // The memory for a key's leadership state. It allows for one more entry per key, because entries of removed
  // keys are discarded lazily.
  heapBytesPerKey: 512,
  // Only the primary acknowledges a write, and any replica can be the primary. So a near copy needs
  // invalidations from all replicas.
  acknowledgedBy: () => 1,
  create: createAsyncPrimary,
};

/** The result of a write. If the expected version did not match, `held` is the current record. */
type Written = Extract<PrimaryReply, { readonly version: string | null }> & {
  readonly held: CacheRecord | null;
};

function createAsyncPrimary(kit: PolicyKit): PolicyNode {
  const { self, ttl, membership, state, hooks } = kit;
  const forwarder = new Forwarder(kit);
  const leadership = new Leadership({
    kit,
    isSuspected: (node) => state.deref().nodes.get(node)?.isSuspected === true,
    onTakenOver(key, epoch, isHandedOver) {
      hooks.sometimes(isHandedOver ? "handed-over" : "failed-over");
      state.swap(countTakeover);
      kit.emit({ type: "cache.failover.completed", operation: null, key, epoch });
    },
    onDeposed(key, epoch, nodeId, writesLost) {
      if (writesLost > 0) hooks.sometimes("tail-lost");
      stream.drop(key, epoch);
      state.swap((current) => countDeposed(current, writesLost));
      kit.emit({ type: "cache.failover.deposed", operation: null, key, epoch, nodeId, writesLost });
    },
  });
  const stream = createWriteStream({ kit, onRefused: (key, epoch) => leadership.follow(key, epoch) });
  const primary = new Primary(kit, leadership, stream);
  if (kit.hasForgotten) hooks.sometimes("memory-lost");
  membership.onMove(() => {
    leadership.move();
    stream.move((key) =>
      leadership.leadOf(key) === null ? null : membership.ownersOf(key).filter((replica) => replica !== self),
    );
  });
  const backup = new Backup(kit, leadership, stream);
  const get = forwarder.get.bind(forwarder);
  const fill = forwarder.fill.bind(forwarder);
  let isRetiring = false;

  return {
    get,
    async set(operation, value, ttlMs) {
      await forwarder.write(operation, "set", value, ttl.endMs(operation, ttlMs));
    },
    async delete(operation) {
      await forwarder.write(operation, "delete", null, operation.startedMs);
    },
    fill,
    retire() {
      isRetiring = true;
      return primary.retire();
    },
    termLed: (key) => leadership.leadOf(key)?.first ?? null,
    bury: buryByFill(get, fill),
    async touch(operation, ttlMs) {
      // A touch sends no value, because the primary keeps the one that it holds.
      const answer = await forwarder.write(operation, "touch", null, ttl.endMs(operation, ttlMs));
      operation.touched = answer.held?.value ?? null;
      return answer.outcome === "done";
    },
    // Implement `expire` with compare-and-set, because a `touch` request cannot shorten a TTL.
    expire: createTouches(ttl, (operation, endOf) => forwarder.retime(operation, endOf)).expire,
    async compareAndSet(operation, expected, value, ttlMs) {
      const answer = await forwarder.write(operation, "swap", value, ttl.endMs(operation, ttlMs), expected);
      return { isSet: answer.outcome === "done", version: answer.version, value: answer.held?.value ?? null };
    },
    answer(from, request) {
      if (request.type !== "policy") return null;
      const { kind, key, record } = request;
      if (kind === "append")
        return record?.key === key && !isRetiring ? backup.append(from, request, record) : null;
      if (kind === "lead") {
        const epoch = readEpoch(request);
        return epoch === null ? null : backup.follow(from, request, epoch);
      }
      const asked = isAsk(kind) ? readAsk(request) : null;
      return isAsk(kind) && asked !== null ? primary.serve(from, request, kind, asked) : null;
    },
  };
}

class Forwarder {
  private readonly kit: PolicyKit;
  private readonly ask: AskPrimary;

  constructor(kit: PolicyKit) {
    this.kit = kit;
    this.ask = createAsking(kit);
  }

  async get(operation: Operation): Promise<Found | null> {
    const { ttl, self, hooks } = this.kit;
    for (;;) {
      const askedMs = ttl.nowMs();
      const { answer, record, from } = await this.ask(operation, "get", null);
      if (answer.outcome === "done") operation.forgotten = answer.forgotten ?? 0;
      operation.seen = record === null ? null : record.version;
      operation.seenRecord = record;
      if (record === null || record.value === null) return null;
      const { value, version, expireAtMs } = record;
      // Check expiry after the last await, just before the value is returned to the client.
      if (ttl.isServable(record, ttl.nowMs())) {
        const source = from === self ? "local" : "remote";
        return { value, source, version: formatVersion(version), expireAtMs };
      }
      hooks.sometimes("expired-read");
      if (!ttl.isServable(record, askedMs)) return null;
      // The value expired during the read. A newer write may have replaced it before it expired, so read
      // again instead of reporting a miss.
      hooks.sometimes("read-again");
    }
  }

  async write(
    operation: Operation,
    kind: Exclude<AskKind, "get">,
    value: string | null,
    expireAtMs: number,
    expected: string | null = null,
  ): Promise<Written> {
    const { hooks, self, incarnation } = this.kit;
    const { key, number } = operation;
    hooks.crashpoint("before-store");
    operation.mayHaveHappened = true;
    // This version is a placeholder. The primary assigns the real one.
    const version = { counter: 0, node: self, incarnation };
    const record: CacheRecord = { key, version, value, expireAtMs, operation: number };
    const { answer, from, record: held } = await this.ask(operation, kind, record, expected);
    if (answer.outcome === "done" || answer.outcome === "differs") return { ...answer, held };
    throw new StoreFullError(
      `${from}, the primary of ${keyText(key)}, has no room for it; drop keys, or raise recordsMax or bytesMax, or the heap limit, or make room on its disk`,
    );
  }

  async fill(
    operation: Operation,
    value: string | null,
    ttlMs: number,
    seen: Version | null,
  ): Promise<boolean> {
    const expected = seen === null ? null : formatVersion(seen);
    const answer = await this.write(operation, "fill", value, this.kit.ttl.endMs(operation, ttlMs), expected);
    return answer.outcome === "done";
  }

  async retime(operation: Operation, endOf: EndOf): Promise<boolean> {
    for (;;) {
      const found = await this.get(operation);
      if (found === null || !isValue(found.value)) return false;
      const { value, version, expireAtMs = 0 } = found;
      const answer = await this.write(operation, "swap", value, endOf({ value, expireAtMs }), version);
      if (answer.outcome === "done") return true;
      operation.mayHaveHappened = false;
    }
  }
}

/** The backup side: follows the primaries of keys, and stores their writes. */
class Backup {
  private readonly kit: PolicyKit;
  private readonly leadership: Leadership;
  private readonly stream: WriteStream;

  constructor(kit: PolicyKit, leadership: Leadership, stream: WriteStream) {
    this.kit = kit;
    this.leadership = leadership;
    this.stream = stream;
  }

  /** Responds to a replica that wants to become the key's primary. */
  follow(from: string, request: PolicyRequest, epoch: number): PolicyReply {
    const { leadership, stream, kit } = this;
    const { key } = request;
    const isFollowing = leadership.follow(key, epoch);
    if (isFollowing) stream.drop(key, epoch);
    const body: Json = isFollowing
      ? { outcome: "follows" }
      : { outcome: "refuses", epoch: leadership.epochHeard(key) };
    return replyTo(kit, request, body, kit.store.get(key) ?? null);
  }

  /** Stores a record that the key's primary has replicated to this node. */
  append(from: string, request: PolicyRequest, record: CacheRecord): PolicyReply | null {
    const { leadership, kit } = this;
    const { hooks, store } = this.kit;
    const { key } = record;
    const epoch = epochOf(record.version.counter);
    leadership.settle(key, epoch, from, readBase(request));
    if (!leadership.follow(key, epoch)) {
      hooks.sometimes("outdated-primary");
      return replyTo(kit, request, { outcome: "refuses", epoch: leadership.epochHeard(key) });
    }
    if (!store.wants(record)) return this.appended(request, store.apply(record));
    let reply: PolicyReply | null = null;
    let isLate = false;
    kit.keep(record, (end) => {
      if (end === "failed") return;
      const message = this.appended(request, end === "kept");
      if (isLate) kit.reply(from, message);
      else reply = message;
    });
    isLate = true;
    return reply;
  }

  private appended(request: PolicyRequest, isStored: boolean): PolicyReply {
    this.kit.hooks.crashpoint("before-confirm");
    return replyTo(this.kit, request, { outcome: isStored ? "follows" : "full" });
  }
}
