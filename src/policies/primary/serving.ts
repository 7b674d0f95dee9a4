/**
 * The primary side of `async-primary`: serves requests for the keys that this node leads, and orders their
 * writes.
 *
 * With a write-ahead log, a write is acknowledged, readable and replicated only once it is on disk. Later
 * writes to the key wait until then, since they may depend on it.
 */
import { sizeOf } from "../../base/hooks.ts";
import { type CacheRecord, operationId } from "../../base/record.ts";
import { hasTags, isStale, isValue } from "../../storage/store/stored-value.ts";
import { formatVersion, rises } from "../../base/version.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { replyTo } from "../../replication/policy-bodies.ts";
import type { PolicyReply, PolicyRequest } from "../../base/messages.ts";
import { createRevisions, type Revisions } from "../../replication/quorum/revisions.ts";
import { tombstoneForMiss } from "../bury.ts";
import type { Lead, Leadership } from "./leadership.ts";
import { type PrimaryReply, type Ask, type AskKind } from "./messages.ts";
import { createRequestLedger } from "./request-ledger.ts";
import { Retirement } from "./retirement.ts";
import { isAvailable, leadersAmong } from "./rights.ts";
import { isGenerationKey, keyText } from "../../base/key-names.ts";
import { touchOf } from "../../base/record-changes.ts";
import type { WriteStream } from "./stream.ts";

type WriteKind = Exclude<AskKind, "get">;

type Differs = Extract<PrimaryReply, { readonly outcome: "done" | "differs" }>;

interface Writing {
  /** The sender of the request, and its number there. */
  readonly from: string;
  readonly number: number;
  /** Whether the write was conditional on an existing value. */
  readonly needsValue: boolean;
  readonly waiting: (() => void)[];
}

/** The outcome of a write, which the primary also returns for duplicates of the request. */
interface Outcome {
  readonly answer: PrimaryReply;
  /**
   * The current record, if a compare-and-set did not find the expected version, or if a touch found a value
   * with tags, which the sender must check.
   */
  readonly held: CacheRecord | null;
}

export class Primary {
  private readonly kit: PolicyKit;
  private readonly leadership: Leadership;
  private readonly stream: WriteStream;
  private readonly revisions: Revisions;
  private readonly ledger = createRequestLedger<Outcome>();
  private readonly writing = new Map<string, Writing>();
  private readonly waitingMax: number;
  private readonly retirement: Retirement;

  constructor(kit: PolicyKit, leadership: Leadership, stream: WriteStream) {
    const { self, hooks } = kit;
    this.kit = kit;
    this.leadership = leadership;
    this.stream = stream;
    this.retirement = new Retirement(kit);
    this.revisions = createRevisions(self, kit.incarnation);
    this.waitingMax = sizeOf(hooks, "requestsWaiting");
    hooks.holds?.("outcomes of requests that are over", this.ledger.countOver);
    hooks.holds?.("keys that are being written", () => this.writing.size);
  }

  /** Stops serving, so that the next replica of each key takes it over. */
  retire(): Promise<void> {
    return this.retirement.begin(() => this.writing.size > 0 || this.leadership.isTakingOver());
  }

  /**
   * Serves or redirects a request. Returns the response, or null if there is none or it will be sent later.
   */
  serve(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): PolicyReply | null {
    const { rpc, self, hooks, store } = this.kit;
    const { key } = request;
    const isWrite = kind !== "get";
    if (isWrite) {
      if (asked.life !== rpc.incarnation) return this.answerWith(request, { outcome: "unknown" });
      const known = this.ledger.look(from, request.incarnation, asked);
      if (known === "over") return null;
      // A write that was redirected once is redirected again, even if this node now leads the key, because
      // the sender may have sent it to another node meanwhile.
      if (known === "refused")
        return this.answerWith(request, { outcome: "elsewhere", leader: this.preferredReplica(key) ?? self });
      if (known !== "fresh") {
        hooks.sometimes("asked-twice");
        return this.answerWith(request, known.answer, known.held);
      }
    }
    const ahead = this.writing.get(key);
    // A duplicate of the write ahead must wait for its outcome. Another replica would execute it again.
    const isDuplicate = isWrite && ahead?.from === from && ahead.number === asked.number;
    if (this.retirement.stage !== "serving" && !isDuplicate) return this.passOn(from, request, kind, asked);
    // A read must wait too if the value has expired while a write extends it. Otherwise the value would
    // reappear after a miss.
    if (ahead !== undefined && (isWrite || (ahead.needsValue && !this.isReadable(store.get(key))))) {
      this.wait(ahead, this.postponed(from, request, kind, asked));
      return null;
    }
    const lead = this.leadership.leadOf(key);
    if (lead === null) {
      const leader = this.preferredReplica(key);
      if (leader !== undefined) {
        if (isWrite) this.ledger.refuse(from, asked);
        return this.answerWith(request, { outcome: "elsewhere", leader });
      }
      return this.serveWhenLeading(from, request, kind, asked);
    }
    if (store.evicts && kind !== "set" && kind !== "delete" && kind !== "fill") this.buryEvicted(key);
    if (!isWrite) {
      hooks.served?.("read");
      const record = store.get(key) ?? null;
      const forgotten = record === null ? store.forgotten() : 0;
      return this.answerWith(
        request,
        { outcome: "done", version: null, ...(forgotten > 0 && { forgotten }) },
        record,
      );
    }
    let isLate = false;
    let reply: PolicyReply | null = null;
    this.order(from, request, kind, asked, lead, (answer, held = null) => {
      this.ledger.note(from, request.incarnation, asked.number, { answer, held });
      hooks.crashpoint("before-acknowledge");
      reply = this.answerWith(request, answer, held);
      if (isLate) this.kit.reply(from, reply);
    });
    isLate = true;
    return reply;
  }

  /** Redirects a request to the successor of this node, which is about to stop. */
  private passOn(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): PolicyReply | null {
    if (this.retirement.stage === "finishing") {
      this.wait(this.retirement, this.postponed(from, request, kind, asked));
      return null;
    }
    const leader = this.preferredReplica(request.key);
    if (leader === undefined) return null;
    if (kind !== "get") this.ledger.refuse(from, asked);
    return this.answerWith(request, { outcome: "elsewhere", leader });
  }

  private answerWith(
    request: PolicyRequest,
    answer: PrimaryReply,
    record: CacheRecord | null = null,
  ): PolicyReply {
    return replyTo(this.kit, request, { ...answer }, record);
  }

  /**
   * Returns the replica to redirect to, if any: an available one that ranks before this node. A retired node
   * ranks last.
   */
  private preferredReplica(key: string): string | undefined {
    const { kit } = this;
    const { membership, self } = kit;
    const leaders = leadersAmong(membership.quorumsOf(key));
    const place = leaders.indexOf(self);
    if (place < 0) return leaders[0];
    const preferred =
      this.retirement.stage === "retired" ? leaders.toSpliced(place, 1) : leaders.slice(0, place);
    return preferred.find((replica) => isAvailable(kit, replica));
  }

  /**
   * Replaces the record of an evicted value with a tombstone before a client sees the miss. Repair or hinted
   * handoff replicates it later.
   */
  private buryEvicted(key: string): void {
    const { store, ttl } = this.kit;
    const held = store.peek(key);
    const tombstone =
      held && tombstoneForMiss(store, this.revisions, { key, number: 0, startedMs: ttl.nowMs() }, held);
    if (tombstone) this.kit.keep(tombstone, () => {});
  }

  /**
   * Becomes the key's leader, and then serves the request. If this node is the only replica, that happens
   * synchronously and the response is returned. Otherwise the response is sent later.
   */
  private serveWhenLeading(
    from: string,
    request: PolicyRequest,
    kind: AskKind,
    asked: Ask,
  ): PolicyReply | null {
    let isLate = false;
    let reply: PolicyReply | null = null;
    this.leadership.takeOver(request.key, () => {
      if (isLate) this.serveLate(from, request, kind, asked);
      else reply = this.serve(from, request, kind, asked);
    });
    isLate = true;
    return reply;
  }

  /** Returns a function that serves the request later, allowing for a step of the clock in between. */
  private postponed(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): () => void {
    const { ttl } = this.kit;
    const backMs = ttl.setBackMs();
    return () => this.serveLate(from, endingEarlier(request, ttl.setBackMs() - backMs), kind, asked);
  }

  private serveLate(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): void {
    const reply = this.serve(from, request, kind, asked);
    if (reply !== null) this.kit.reply(from, reply);
  }

  /** Whether a get would return this record's value. */
  private isReadable(held: CacheRecord | undefined): held is CacheRecord {
    return held !== undefined && isValue(held.value) && this.kit.ttl.isServable(held, this.kit.ttl.nowMs());
  }

  private wait({ waiting }: Pick<Writing, "waiting">, then: () => void): void {
    const { epoch } = this.kit.membership;
    // A request is dropped if the queue is full or the configuration changes. Its sender will retry.
    if (waiting.length < this.waitingMax) {
      waiting.push(() => {
        if (this.kit.membership.epoch === epoch) then();
      });
    }
  }

  /**
   * Assigns a version to a write, stores it and replicates it. `notify` is not called if the outcome is
   * unclear.
   */
  private order(
    from: string,
    request: PolicyRequest,
    kind: WriteKind,
    asked: Ask,
    lead: Lead,
    notify: (answer: PrimaryReply, held?: CacheRecord | null) => void,
  ): void {
    const { store, self, membership, hooks } = this.kit;
    const { leadership, kit, stream } = this;
    const { key, record } = request;
    if (record === null || record.key !== key) return;
    const held = store.get(key);
    const differs = this.differsFrom(held, kind, asked, lead);
    if (differs !== null || !store.hasRoomFor(contentOf(record, kind, held))) {
      if (differs === null) notify({ outcome: "full" });
      // Return the current record to a failed compare-and-set, so that the caller can retry with it.
      else notify(differs, kind === "swap" && differs.version !== null ? held : null);
      return;
    }
    const version = leadership.nextVersion(key, lead);
    if (version === null) return;
    const stored = held?.version.counter ?? 0;
    const isNewest = kit.failStop.holds(
      rises(version.counter, stored),
      () => `a write of ${keyText(key)} got the counter ${version.counter}, and the store has ${stored}`,
    );
    if (!isNewest) return;
    lead.touched = kind === "touch" ? (lead.touched ?? held?.version.counter) : undefined;
    const operation = from === self ? record.operation : 0;
    let ordered: CacheRecord = { ...contentOf(record, kind, held), version, operation };
    // A fill of a generation key changes its state, and keeps its generation: see `generation-record.ts`.
    if (kind === "fill" && held !== undefined && isGenerationKey(key))
      ordered = { ...ordered, changes: [touchOf(held, version)] };
    const needsValue = kind === "touch" || (kind === "swap" && asked.expected !== null);
    const waiting: Writing["waiting"] = [];
    this.writing.set(key, { from, number: asked.number, needsValue, waiting });
    const { epoch } = membership;
    kit.keep(ordered, (end) => {
      this.writing.delete(key);
      lead.isWriting = false;
      if (end === "kept") {
        hooks.crashpoint("after-own-store");
        // If this node retired or lost the leadership, or the key was flushed during the sync, the outcome is
        // unknown: a new leader may have read this node's store before the record was in it.
        const hasStopped = this.retirement.stage === "retired" || leadership.leadOf(key) !== lead;
        if (hasStopped || membership.isFlushed(key, epoch)) notify({ outcome: "unknown" });
        else {
          const others = membership.ownersOf(key).filter((replica) => replica !== self);
          stream.push(
            others,
            ordered,
            lead.base,
            operationId(from, request.incarnation, record.operation),
            request.labels,
          );
          const isTagged = kind === "touch" && hasTags(ordered.value ?? "");
          notify({ outcome: "done", version: formatVersion(version) }, isTagged ? ordered : null);
        }
      } else if (end === "full") notify({ outcome: "full" });
      for (const then of waiting) then();
    });
  }

  /**
   * Checks a conditional write. Returns the `differs` response if its condition fails, and null if it may
   * proceed.
   */
  private differsFrom(
    held: CacheRecord | undefined,
    kind: WriteKind,
    { expected, stopsAtTags }: Ask,
    { touched = Infinity }: Lead,
  ): Differs | null {
    if (kind !== "touch" && kind !== "swap" && kind !== "fill") return null;
    const isFound = this.isReadable(held);
    if (kind === "touch") return isFound ? null : { outcome: "differs", version: null };
    // A compare-and-set compares with what a get would return. A fill (storing a loaded value) compares with
    // the record that it read, even a tombstone.
    const isMet = held !== undefined && (isFound || kind === "fill");
    const version = isMet ? formatVersion(held.version) : null;
    if (version === expected)
      return stopsAtTags && isMet && hasTags(held.value ?? "") ? { outcome: "differs", version } : null;
    // A read that finds an evicted value writes a tombstone with that value's counter. This does not count as
    // a newer write, so the loaded value may still be stored.
    if (
      kind === "fill" &&
      isMet &&
      held.version.revision !== undefined &&
      counterIn(expected ?? "") === held.version.counter
    )
      return null;
    // A touch during the load changed only the TTL, not the value that the loader saw.
    if (kind === "fill" && isMet && expected !== null && counterIn(expected) >= touched) return null;
    // A get reports a stale value as a miss, so a swap treats it as absent too.
    const isNothing = kind === "swap" && isFound && isStale(held, this.kit.ttl.remainingMs(held));
    if (isNothing && expected === null) return null;
    return { outcome: "differs", version: isNothing ? null : version };
  }
}

function counterIn(version: string): number {
  return Number.parseInt(version, 10);
}

function endingEarlier(request: PolicyRequest, byMs: number): PolicyRequest {
  const { record } = request;
  if (record === null || byMs === 0) return request;
  return { ...request, record: { ...record, expireAtMs: record.expireAtMs - byMs } };
}

/** Returns the content to store. A touch keeps the current value, and never shortens its lifetime. */
function contentOf(asked: CacheRecord, kind: WriteKind, held: CacheRecord | undefined): CacheRecord {
  if (kind !== "touch" || held === undefined) return asked;
  return { ...held, expireAtMs: Math.max(held.expireAtMs, asked.expireAtMs) };
}
