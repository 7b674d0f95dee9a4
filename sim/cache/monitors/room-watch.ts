import { isLarger } from "../../../src/base/records/record-bytes.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../../src/base/messages.ts";
import { type Report, wrapped } from "./watching.ts";

/** The same policy, which reports nodes that write a value after a replica said that it has no room. They should refuse the write. */
export function heedingRoom(policy: Policy, report: Report): Policy {
  return wrapped(policy, (kit) => policy.create({ ...kit, gather: watchRoom(kit, report) }));
}

export function watchRoom(
  { self, gather }: Pick<PolicyKit, "self" | "gather">,
  report: Report,
): PolicyKit["gather"] {
  /** What each operation has asked the replicas before it writes. */
  const questions = new WeakMap<Operation, QuorumCall>();

  return (operation, options) => {
    const { request } = options;
    const question = questions.get(operation);
    questions.delete(operation);
    if (request.type === "store" && operation.kind === "set" && request.record.value !== null) {
      const { record } = request;
      if (question?.isBlockedBy((reply) => hasNoRoom(reply, question, record)) === true) {
        report(`${self} wrote "${record.key}", though its owners had said that they had no room`);
      }
    }
    const call = gather(operation, options);
    if (request.type === "read") questions.set(operation, call);
    return call;
  };
}

/** A replica that is asked for its version sends its record only if it has no room for more. */
function hasNoRoom(reply: ReplyMessage, { request }: QuorumCall, record: CacheRecord): boolean {
  if (reply.type !== "read-reply") return false;
  const isForVersion = request.type === "read" && request.wants === "version";
  const isFull = reply.isFull || (isForVersion && reply.record !== null);
  return isFull && (reply.record === null || isLarger(record, reply.record));
}
