/** The replica side of `chain`: stores writes, passes them on, and serves reads. Any message may be duplicated, delayed or lost. */
import type { PolicyReply, PolicyRequest } from "../../base/messages.ts";
import type { CacheRecord } from "../../base/record.ts";
import { recordsOf } from "../../base/state.ts";
import { compareVersions, formatVersion } from "../../base/version.ts";
import { isCount, replyTo } from "../../replication/policy-bodies.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import type { Leases } from "./leases.ts";
import { chainOf, type Held, itemsOf, readWrite, type Write, writeHeld, writeWrite } from "./messages.ts";
import type { Requests } from "./requests.ts";
import { createStateTransfer } from "./state-transfer.ts";

export interface Replica {
  readonly answer: (from: string, request: PolicyRequest) => PolicyReply | null;
}

export function createReplica(kit: PolicyKit, leases: Leases, onEnd: Requests["onEnd"]): Replica {
  const { self, store, membership, messages, rpc, hooks } = kit;
  const isWhole = createStateTransfer(kit);
  /** By key: a version that is known to be committed. Losing an entry costs a reader one pass through the chain. */
  const committed = new Map<string, string>();
  let sweep = committed.keys();

  function noteCommitted(key: string, version: string): void {
    const held = store.get(key);
    if (held === undefined || formatVersion(held.version) !== version) return;
    committed.set(key, version);
    // Sweep two entries for each one added, so that entries of dropped records cannot pile up.
    const records = recordsOf(kit.state);
    for (let step = 0; step < 2; step++) {
      const { done, value } = sweep.next();
      if (done === true) sweep = committed.keys();
      else if (committed.size > records.size && records.get(value) === undefined) committed.delete(value);
    }
  }

  function mayVote(key: string): boolean {
    const isAllowed = membership.ownersOf(key).includes(self) && kit.catchUp.mayVote(key);
    if (!isAllowed) hooks.sometimes("no-vote");
    return isAllowed;
  }

  function heldOf({ kind, key }: PolicyRequest): Held {
    const held = store.get(key);
    const isFull = store.isFull(held);
    return {
      record: kind === "get" || isFull ? (held ?? null) : null,
      isCommitted: held === undefined || committed.get(key) === formatVersion(held.version),
      counter:
        kind === "get" ? store.forgotten() : Math.max(store.forgottenEver(), held?.version.counter ?? 0),
      isFull,
      isWhole: isWhole(),
    };
  }

  function answerRead(from: string, request: PolicyRequest): PolicyReply | null {
    // A request from another epoch may have been sent to the wrong replicas.
    if (request.body !== membership.epoch || !mayVote(request.key)) return null;
    if (membership.configuration.previous !== null || leases.isHeld()) {
      const held = heldOf(request);
      return replyTo(kit, request, writeHeld(held), held.record);
    }
    const reply = messages.answerLater(from, request);
    leases.wait(() => {
      const held = heldOf(request);
      if (mayVote(request.key)) reply(writeHeld(held), held.record);
    });
    return null;
  }

  function take(record: CacheRecord, write: Write): void {
    const { key } = record;
    if (chainOf(membership, key)[write.passed.length] !== self || !mayVote(key)) return;
    const { epoch } = membership;
    const kept: Parameters<PolicyKit["keep"]>[1] = (end) => {
      if (membership.epoch !== epoch || !mayVote(key)) return;
      if (end === "kept") passOn(record, write);
      else if (end === "full")
        messages.send(write.origin, { kind: "full", key, body: [null, write.incarnation, write.request] });
    };
    if (kit.isDurable && !store.wants(record)) kept(store.apply(record) ? "kept" : "full");
    else kit.keep(record, kept);
  }

  /** Forwards this node's current record. Forwarding an older one could resurrect it after its tombstone is collected. */
  function passOn({ key, version }: CacheRecord, write: Write): void {
    hooks.crashpoint(write.origin === self ? "after-own-store" : "before-confirm");
    const chain = chainOf(membership, key);
    const record = store.get(key);
    // A replica that has restarted since may have caught up from this one before the write was here.
    const isLost = write.passed.some(
      (incarnation, place) => incarnation < kit.incarnations.latestOf(chain[place] as string),
    );
    if (record === undefined || isLost) return;
    const isSame =
      write.passed.length === 0 || (write.isSame && compareVersions(record.version, version) === 0);
    const passed = [...write.passed, rpc.incarnation];
    const next = chain[passed.length];
    if (next === undefined) acknowledge(key, isSame ? formatVersion(record.version) : null, write);
    else messages.send(next, { kind: "pass", key, record, body: writeWrite({ ...write, passed, isSame }) });
  }

  function acknowledge(key: string, version: string | null, { origin, incarnation, request }: Write): void {
    if (version !== null) noteCommitted(key, version);
    messages.send(origin, { kind: "commit", key, body: [version, incarnation, request] });
    if (version === null || kit.parameters["craq"] !== 1) return;
    for (const replica of chainOf(membership, key)) {
      if (replica !== self && replica !== origin)
        messages.send(replica, { kind: "commit", key, body: [version] });
    }
  }

  return {
    answer(from, message) {
      const { kind, key, record, body } = message;
      if (kind === "get" || kind === "version") return answerRead(from, message);
      if (kind === "commit" || kind === "full") {
        const [version, incarnation, request] = itemsOf(body);
        if (typeof version === "string") noteCommitted(key, version);
        if (incarnation === rpc.incarnation && isCount(request)) onEnd(request, kind);
      } else if (kind === "write" && record !== null && body === membership.epoch && leases.haveOldEnded()) {
        const incarnation = from === self ? rpc.incarnation : message.incarnation;
        take(record, { origin: from, incarnation, request: message.request, passed: [], isSame: true });
      } else if (kind === "pass" && record !== null) {
        const write = readWrite(body);
        if (write !== null) take(record, write);
      }
      return null;
    },
  };
}
