/** Whether whoever changes a key under the policy `paxos` heeds what its replicas have said, and leaves nothing open. */
import type { CacheRecord } from "../../../src/index.ts";
import { isLarger } from "../../../src/base/records/record-bytes.ts";
import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { OperationKind } from "../../../src/base/operation-kind.ts";
import { ballotOf } from "../../../src/base/record-changes.ts";
import { readWriteVersion } from "../../../src/replication/policy-bodies.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { newestRecord } from "../../../src/replication/quorum/newest-answer.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../../src/base/messages.ts";
import type { Report } from "./watching.ts";

/** Those that may be refused for want of room. */
const WRITES: ReadonlySet<OperationKind> = new Set(["set", "compareAndSet", "update"]);

export interface ProposerWatch {
  readonly gather: PolicyKit["gather"];
  /** The operation gets no value. */
  foundNothing(operation: Operation): void;
  /** The operation's result is that it has changed nothing. */
  changedNothing(operation: Operation): void;
}

/** What an operation has asked replicas so far. */
interface Asked {
  kind: "question" | "accept";
  /** The answers to its last ballot. */
  prepared: QuorumCall | null;
  /** Some replica may have kept a value that it writes. */
  hasWritten: boolean;
  /** The last answers reported an expired value. */
  hasMetEnd: boolean;
}

/** Watches one incarnation of a node. */
export function watchProposer(
  { self, gather, store, ttl }: Pick<PolicyKit, "self" | "gather" | "store" | "ttl">,
  report: Report,
): ProposerWatch {
  const operations = new WeakMap<Operation, Asked>();
  /** By key, the last change of this node that its replicas were asked to accept. */
  const accepted = new Map<string, QuorumCall>();
  /** The highest version that this node has used, for any key. */
  let highest: Version | null = null;

  function askedBy(operation: Operation): Asked {
    const before = operations.get(operation);
    const asked: Asked = before ?? { kind: "question", prepared: null, hasWritten: false, hasMetEnd: false };
    operations.set(operation, asked);
    return asked;
  }

  /** A change begins with what the replicas have said to it, or else to the last change of the key. What has begun may end. */
  function begins(record: CacheRecord, own: QuorumCall | null): void {
    const heard = own ?? accepted.get(record.key);
    if (own === null && !store.hasRoomFor(record)) {
      report(`${self} had no room for "${record.key}", and wrote it without asking its owners for theirs`);
    } else if (heard?.isBlockedBy((reply) => hasNoRoom(reply, heard, record)) === true) {
      report(`${self} wrote "${record.key}", though its owners had said that they had no room`);
    }
  }

  function use(version: Version): void {
    if (highest === null || version.counter > highest.counter) highest = version;
  }

  /** Each ballot is above all that was used before, so that none is used for two records. */
  function begin(key: string, ballot: Version): void {
    if (highest !== null && ballot.counter <= highest.counter) {
      report(`${self} began the ballot ${formatVersion(ballot)} of "${key}" after ${formatVersion(highest)}`);
    }
    use(ballot);
  }

  /** Those that may not report what they hold keep silent, so nobody refuses a question. */
  function ask(...question: Parameters<PolicyKit["gather"]>): QuorumCall {
    const [operation, { request }] = question;
    const { key } = operation;
    const ballot = request.type === "policy" ? readWriteVersion(request.body) : null;
    if (ballot !== null) begin(key, ballot);
    const asked = askedBy(operation);
    const call = gather(...question);
    asked.kind = "question";
    asked.hasMetEnd = false;
    if (ballot !== null) asked.prepared = call;
    void call.ended.then((end) => {
      if (end === "refused") report(`${self} took what the owners of "${key}" hold for a refusal`);
      const found = newestRecord(call.replies);
      if (found !== null && found.value !== null) asked.hasMetEnd = !ttl.isServable(found, ttl.nowMs());
    });
    return call;
  }

  function accept(record: CacheRecord, ...question: Parameters<PolicyKit["gather"]>): QuorumCall {
    const [operation] = question;
    const { key, value, version } = record;
    const asked = askedBy(operation);
    const isWrite = WRITES.has(operation.kind);
    // Others are accepted again as they are.
    const isChange = value !== null && compareVersions(ballotOf(record), version) === 0;
    if (isWrite && isChange && !asked.hasWritten) begins(record, asked.prepared);
    use(version);
    asked.kind = "accept";
    asked.hasMetEnd = false;
    asked.hasWritten ||= isChange;
    const call = gather(...question);
    if (isWrite) accepted.set(key, call);
    else accepted.delete(key);
    return call;
  }

  return {
    gather(operation, options) {
      const { request } = options;
      if (request.type !== "policy") return gather(operation, options);
      const { kind, record } = request;
      return kind === "accept" && record !== null
        ? accept(record, operation, options)
        : ask(operation, options);
    },
    foundNothing(operation) {
      if (operations.get(operation)?.hasMetEnd !== true) return;
      report(`${self} found nothing under "${operation.key}", where a value had ended, and left it there`);
    },
    changedNothing(operation) {
      const asked = operations.get(operation);
      if (asked?.hasWritten !== true || asked.kind === "accept") return;
      report(`${self} said that "${operation.key}" was not changed, and an owner may have kept the change`);
    },
  };
}

function hasNoRoom(reply: ReplyMessage, { request }: QuorumCall, record: CacheRecord): boolean {
  if (reply.type !== "policy-reply") return false;
  const { isFull = false, isShort = false } = reply.body as { isFull?: boolean; isShort?: boolean };
  // Who has voted for a record holds it.
  const held = reply.record ?? (request.type === "policy" ? request.record : null);
  return held === null ? isFull : isShort && isLarger(record, held);
}
