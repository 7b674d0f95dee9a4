/**
 * The primary's side: takes requests for the keys that it leads, and gives writes their order.
 *
 * With a journal a write is acknowledged, read and sent on when it is on disk. Until then the next writes of its key
 * wait, since what they do may depend on it.
 */
import { sizeOf } from "../../base/hooks.ts";
import { type CacheRecord, operationId } from "../../base/record.ts";
import { isStale, isValue } from "../../storage/store/stored-value.ts";
import { formatVersion } from "../../base/version.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { replyTo } from "../../replication/policy-bodies.ts";
import type { PolicyReply, PolicyRequest } from "../../base/messages.ts";
import { createRevisions } from "../../replication/quorum/revisions.ts";
import { tombstoneForMiss } from "../bury.ts";
import type { Lead, Leadership } from "./leadership.ts";
import { type PrimaryReply, type Ask, type AskKind } from "./messages.ts";
import { createRequestLedger } from "./request-ledger.ts";
import { leadersAmong } from "./rights.ts";
import type { WriteStream } from "./stream.ts";

/** Answers at once or when it has taken over, or says who should; null says nothing, or nothing yet. */
export type Serve = (from: string, request: PolicyRequest, kind: AskKind, asked: Ask) => PolicyReply | null;

type Write = Exclude<AskKind, "get">;

type Differs = Extract<PrimaryReply, { readonly outcome: "done" | "differs" }>;

interface Writing {
  /** Whether it was made because a value was there. */
  readonly needsValue: boolean;
  readonly waiting: (() => void)[];
}

/** What came of a write, as its primary reports it, also to a repeated request. */
interface Outcome {
  readonly answer: PrimaryReply;
  /** What is there instead of what a compare-and-set expected. */
  readonly held: CacheRecord | null;
}

export function createServing(kit: PolicyKit, leadership: Leadership, stream: WriteStream): Serve {
  const { self, ttl, rpc, membership, state, store, hooks } = kit;
  const revisions = createRevisions(self, kit.incarnation);
  const ledger = createRequestLedger<Outcome>();
  /** By key, the write that is on its way to the disk. */
  const writing = new Map<string, Writing>();
  const waitingMax = sizeOf(hooks, "requestsWaiting");
  hooks.holds?.("outcomes of requests that are over", ledger.countOver);
  hooks.holds?.("keys that are being written", () => writing.size);

  function answerWith(
    request: PolicyRequest,
    answer: PrimaryReply,
    record: CacheRecord | null = null,
  ): PolicyReply {
    return replyTo(kit, request, { ...answer }, record);
  }

  /** Who should be asked instead: a replica before this one that seems to be there, if there is one. */
  function betterThan(key: string): string | undefined {
    const { nodes } = state.deref();
    const leaders = leadersAmong(membership.quorumsOf(key));
    const place = leaders.indexOf(self);
    if (place < 0) return leaders[0];
    return leaders.slice(0, place).find((replica) => nodes.get(replica)?.isSuspected !== true);
  }

  function serve(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): PolicyReply | null {
    const { key } = request;
    const isWrite = kind !== "get";
    if (isWrite) {
      if (asked.life !== rpc.incarnation) return answerWith(request, { outcome: "unknown" });
      const known = ledger.look(from, request.incarnation, asked);
      if (known === "over") return null;
      // Also when this node leads the key again: whoever asked has turned to somebody else meanwhile.
      if (known === "refused")
        return answerWith(request, { outcome: "elsewhere", leader: betterThan(key) ?? self });
      if (known !== "fresh") {
        hooks.sometimes("asked-twice");
        return answerWith(request, known.answer, known.held);
      }
    }
    const ahead = writing.get(key);
    // If its value has ended meanwhile, who finds nothing would find one again later.
    if (ahead !== undefined && (isWrite || (ahead.needsValue && !isThere(store.get(key))))) {
      const backMs = ttl.setBackMs();
      wait(ahead, () => serveLate(from, endingEarlier(request, ttl.setBackMs() - backMs), kind, asked));
      return null;
    }
    const lead = leadership.leadOf(key);
    if (lead === null) {
      const leader = betterThan(key);
      if (leader !== undefined) {
        if (isWrite) ledger.refuse(from, asked);
        return answerWith(request, { outcome: "elsewhere", leader });
      }
      return serveWhenLeading(from, request, kind, asked);
    }
    if (store.evicts && kind !== "set" && kind !== "delete" && kind !== "fill") buryEvicted(key);
    if (!isWrite) {
      const record = store.get(key) ?? null;
      const forgotten = record === null ? store.forgotten() : 0;
      return answerWith(
        request,
        { outcome: "done", version: null, ...(forgotten > 0 && { forgotten }) },
        record,
      );
    }
    let isLate = false;
    let reply: PolicyReply | null = null;
    order(from, request, kind, asked, lead, (answer, held = null) => {
      ledger.note(from, request.incarnation, asked.number, { answer, held });
      hooks.crashpoint("before-acknowledge");
      reply = answerWith(request, answer, held);
      if (isLate) kit.reply(from, reply);
    });
    isLate = true;
    return reply;
  }

  /** Replaces the stub that a client is about to miss. Nobody waits for the tombstone: repair or a handoff takes it to the backups. */
  function buryEvicted(key: string): void {
    const held = store.peek(key);
    const tombstone =
      held && tombstoneForMiss(store, revisions, { key, number: 0, startedMs: ttl.nowMs() }, held);
    if (tombstone) kit.keep(tombstone, () => {});
  }

  /** A node that owns the key alone leads it at once, and whoever asks is only there for an answer that is returned. */
  function serveWhenLeading(
    from: string,
    request: PolicyRequest,
    kind: AskKind,
    asked: Ask,
  ): PolicyReply | null {
    let isLate = false;
    let reply: PolicyReply | null = null;
    leadership.takeOver(request.key, () => {
      if (isLate) serveLate(from, request, kind, asked);
      else reply = serve(from, request, kind, asked);
    });
    isLate = true;
    return reply;
  }

  function serveLate(from: string, request: PolicyRequest, kind: AskKind, asked: Ask): void {
    const reply = serve(from, request, kind, asked);
    if (reply !== null) kit.reply(from, reply);
  }

  /** Whether a get would find it. */
  function isThere(held: CacheRecord | undefined): held is CacheRecord {
    return held !== undefined && isValue(held.value) && ttl.isServable(held, ttl.nowMs());
  }

  function wait({ waiting }: Writing, then: () => void): void {
    const { epoch } = membership;
    // Who finds no place, or was asked in an older configuration, will ask again.
    if (waiting.length < waitingMax) {
      waiting.push(() => {
        if (membership.epoch === epoch) then();
      });
    }
  }

  /** Gives a write its place, stores it here and sends it on. Reports the outcome, or nothing if that is open. */
  function order(
    from: string,
    request: PolicyRequest,
    kind: Write,
    asked: Ask,
    lead: Lead,
    notify: (answer: PrimaryReply, held?: CacheRecord | null) => void,
  ): void {
    const { key, record } = request;
    if (record === null || record.key !== key) return;
    const held = store.get(key);
    const differs = differsFrom(held, kind, asked, lead);
    if (differs !== null || !store.hasRoomFor(contentOf(record, kind, held))) {
      if (differs === null) notify({ outcome: "full" });
      // Whoever compares and sets may try again with what is there.
      else notify(differs, kind === "swap" && differs.version !== null ? held : null);
      return;
    }
    const version = leadership.nextVersion(key, lead);
    if (version === null) return;
    lead.touched = kind === "touch" ? (lead.touched ?? held?.version.counter) : undefined;
    const operation = from === self ? record.operation : 0;
    const ordered: CacheRecord = { ...contentOf(record, kind, held), version, operation };
    const needsValue = kind === "touch" || (kind === "swap" && asked.expected !== null);
    const waiting: Writing["waiting"] = [];
    writing.set(key, { needsValue, waiting });
    const { epoch } = membership;
    kit.keep(ordered, (end) => {
      writing.delete(key);
      lead.isWriting = false;
      if (end === "kept") {
        hooks.crashpoint("after-own-store");
        // Whoever leads now may have asked what this node holds before it held this.
        if (leadership.leadOf(key) !== lead || membership.isFlushed(key, epoch))
          notify({ outcome: "unknown" });
        else {
          const others = membership.ownersOf(key).filter((replica) => replica !== self);
          stream.push(others, ordered, lead.base, operationId(from, request.incarnation, record.operation));
          notify({ outcome: "done", version: formatVersion(version) });
        }
      } else if (end === "full") notify({ outcome: "full" });
      for (const then of waiting) then();
    });
  }

  /** Whether the write asks for another record than the one that is held; null when it may be made. */
  function differsFrom(
    held: CacheRecord | undefined,
    kind: Write,
    { expected }: Ask,
    { touched = Infinity }: Lead,
  ): Differs | null {
    if (kind !== "touch" && kind !== "swap" && kind !== "fill") return null;
    const isFound = isThere(held);
    if (kind === "touch") return isFound ? null : { outcome: "differs", version: null };
    // A swap goes by what a get would find; a fill by what it met, a tombstone too.
    const isMet = held !== undefined && (isFound || kind === "fill");
    const version = isMet ? formatVersion(held.version) : null;
    if (version === expected) return null;
    // The tombstone of a miss has the counter of the stub that it replaces.
    if (
      kind === "fill" &&
      isMet &&
      held.version.revision !== undefined &&
      counterIn(expected ?? "") === held.version.counter
    )
      return null;
    // A touch that came while the value was loaded has left the one that was met.
    if (kind === "fill" && isMet && expected !== null && counterIn(expected) >= touched) return null;
    // Whoever has looked found nothing if the value is stale.
    const isNothing = kind === "swap" && isFound && isStale(held, ttl.remainingMs(held));
    if (isNothing && expected === null) return null;
    return { outcome: "differs", version: isNothing ? null : version };
  }

  return serve;
}

/** Of a version as text, which begins with it. */
function counterIn(version: string): number {
  return Number.parseInt(version, 10);
}

function endingEarlier(request: PolicyRequest, byMs: number): PolicyRequest {
  const { record } = request;
  if (record === null || byMs === 0) return request;
  return { ...request, record: { ...record, expireAtMs: record.expireAtMs - byMs } };
}

/** What is to be stored: a touch keeps the value, and lets it live no shorter than before. */
function contentOf(asked: CacheRecord, kind: Write, held: CacheRecord | undefined): CacheRecord {
  if (kind !== "touch" || held === undefined) return asked;
  return { ...held, expireAtMs: Math.max(held.expireAtMs, asked.expireAtMs) };
}
