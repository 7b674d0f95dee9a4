import { type Content, isDeletion, isLarger } from "../../base/records/record-bytes.ts";
import type { Operation } from "../../replication/operation.ts";
import { noCapacityError } from "../capacity.ts";
import type { QuorumCall } from "../../replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { readAnswer } from "./messages.ts";

/**
 * Rejects a write that cannot fit before sending it. Once it is sent, replicas may keep it and the outcome is
 * indeterminate.
 */
export function requireCapacity(operation: Operation, quorumCall: QuorumCall, value: Content["value"]): void {
  if (operation.mayHaveHappened || isDeletion({ key: operation.key, value })) return;
  const isUseless = (reply: ReplyMessage): boolean => {
    const answer = readAnswer(reply);
    if (answer?.outcome !== "holds" || reply.type !== "policy-reply") return false;
    const { record } = reply;
    if (record === null) return answer.isFull;
    return answer.isShort === true && isLarger({ key: operation.key, value }, record);
  };
  if (quorumCall.isBlockedBy(isUseless)) throw noCapacityError(operation);
}

/**
 * Whether the replicas that just voted may be too full for a larger record. If so, the next change must not
 * skip Paxos's prepare phase.
 */
export function isCapacityShort({ gather }: Pick<Operation, "gather">): boolean {
  const isShort = (reply: ReplyMessage): boolean => {
    const answer = readAnswer(reply);
    return answer?.outcome === "accepts" && answer.isShort === true;
  };
  return gather?.isBlockedBy(isShort) === true;
}

export function isFull(reply: ReplyMessage): boolean {
  return readAnswer(reply)?.outcome === "full";
}
