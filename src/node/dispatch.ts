import { isBarrier } from "../replication/repair/barrier.ts";
import { answerPull } from "../replication/repair/pull.ts";
import { answerSettle } from "../replication/repair/answer-settle.ts";
import type { PullHost } from "../replication/repair/pull-host.ts";
import { createPacedAnswers } from "../replication/repair/paced-answers.ts";
import type { Incarnations } from "../replication/membership/incarnations.ts";
import type { Membership } from "../replication/membership/membership.ts";
import type { NearCopies } from "../replication/near/near-copies.ts";
import type { Watches } from "../replication/near/watches.ts";
import { isLoadTurn, type LoadTurns } from "../operations/load-turns.ts";
import {
  type ForgetMessage,
  isQuestion,
  type MembershipReply,
  type MembershipRequest,
  type PolicyReply,
  type PolicyRequest,
  type ReplyMessage,
  type RequestMessage,
} from "../base/messages.ts";
import type { Questions } from "../operations/questions.ts";
import type { PolicyNode } from "../policies/policy.ts";

export interface DispatcherOptions {
  readonly self: string;
  readonly incarnation: number;
  readonly incarnations: Incarnations;
  readonly membership: Membership;
  /** The policy's `hasFixedOwners`: whether each key has a fixed set of replicas. */
  readonly hasFixedOwners: boolean;
  readonly policy: PolicyNode;
  readonly loadTurns: LoadTurns;
  readonly onBarrier: (request: PolicyRequest) => PolicyReply | null;
  readonly questions: Questions;
  readonly repair: PullHost;
  readonly watches: Watches;
  readonly near: NearCopies | null;
  readonly onForget: (message: ForgetMessage) => void;
  readonly answerOnMembers: (request: MembershipRequest) => MembershipReply | null;
  /** Whether the node is shutting down. It then still serves its records to peers, but no longer votes. */
  readonly isRetired: () => boolean;
}

/** The request types that a retired node (one that is shutting down) still responds to. */
const SERVED_WHEN_RETIRED: ReadonlySet<RequestMessage["type"]> = new Set([
  "ping",
  "pull",
  "tree",
  "fetch",
  "inform",
]);

/** Handles one request, and returns its response, or null if there is no immediate response. */
export type RequestDispatcher = (from: string, request: RequestMessage) => ReplyMessage | null;

export function createAnswers(options: DispatcherOptions): RequestDispatcher {
  const { self, incarnation, incarnations, membership, hasFixedOwners } = options;
  const { policy, loadTurns, onBarrier, questions, repair, watches, near, onForget } = options;
  const { answerOnMembers, isRetired } = options;
  const answerPaced = createPacedAnswers(repair);

  function isReplicaHere(key: string): boolean {
    return membership.ownersOf(key).includes(self);
  }

  function isServedWhenRetired(request: RequestMessage): boolean {
    if (request.type !== "policy") return SERVED_WHEN_RETIRED.has(request.type);
    return policy.retire !== undefined && !isReserved(request);
  }

  return (from, request) => {
    if (isRetired() && !isServedWhenRetired(request)) return null;
    switch (request.type) {
      case "store":
        // Ignore the write if this node is no longer a replica of its key. The membership can change while a
        // write is held for an unreachable replica, or waits for the disk.
        if (membership.epoch > 1 && hasFixedOwners && !isReplicaHere(request.record.key)) return null;
        return policy.answer(from, request);
      case "policy":
        if (isBarrier(request)) return onBarrier(request);
        if (isQuestion(request)) return questions.answer(from, request);
        return isLoadTurn(request) ? loadTurns.answer(from, request) : policy.answer(from, request);
      case "read":
      case "erase":
        return policy.answer(from, request);
      case "ping": {
        const { request: number, incarnation: requester } = request;
        return { type: "pong", incarnation, request: number, requester, known: incarnations.restarted };
      }
      case "tree":

      case "fetch":
        return answerPaced(from, request);
      case "pull":
        return answerPull(repair, from, request);
      case "settle":
        answerSettle(repair, membership, self, from, request);
        return null;
      case "forget":
        onForget(request);
        return null;
      case "watch":
        return watches.answerWatch(from, request);
      case "renew":
        return watches.answerRenew(from, request);
      case "invalidate":
        near?.onInvalidate(from, request);
        return null;
      case "inform":
      case "vote":
      case "take-over":
        return answerOnMembers(request);
    }
  };
}

export const isReserved = (message: { kind: string }): boolean =>
  isBarrier(message) || isQuestion(message) || isLoadTurn(message);
