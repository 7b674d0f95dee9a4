/**
 * The coordinator side of `async-primary`: sends a request to the key's primary, and follows redirects.
 *
 * A write is executed at most once. Even across a membership change, it stays with the node it was sent to
 * until that node executes or rejects it (see `RequestLedger`). The outcome is unknown if that node restarts,
 * or is deposed during the disk write.
 */
import { IndeterminateError, UnavailableError } from "../../base/errors.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { type PrimaryReply, type AskKind, readAnswer } from "./messages.ts";
import { isAvailable, leadersAmong } from "./rights.ts";
import { keyText } from "../../base/key-names.ts";
import { policyRequest } from "../../replication/policy-bodies.ts";

/**
 * No incarnation has this number, so a write addressed to it is never executed. The response carries the real
 * number.
 */
const UNKNOWN_INCARNATION = 0;

export type FinalAnswer = Exclude<PrimaryReply, { readonly outcome: "elsewhere" | "unknown" }>;

export interface Answered {
  readonly answer: FinalAnswer;
  readonly record: CacheRecord | null;
  readonly from: string;
}

export type AskPrimary = (
  operation: Operation,
  kind: AskKind,
  record: CacheRecord | null,
  expected?: string | null,
) => Promise<Answered>;

export function createAsking(kit: PolicyKit): AskPrimary {
  const { self, incarnation, incarnations, membership, hooks } = kit;
  /**
   * The numbers of this node's unfinished requests, oldest first. A number is assigned on the first send
   * rather than when the operation starts, so that a late request, such as a fill, is not mistaken for a
   * finished one.
   */
  const open = new Set<number>();
  hooks.holds?.("open numbers of requests", () => open.size);
  let lastNumber = 0;

  function firstChoice(key: string): string {
    const leaders = leadersAmong(membership.quorumsOf(key));
    return leaders.find((replica) => isAvailable(kit, replica)) ?? leaders[0] ?? self;
  }

  return async (operation, kind, record, expected = null) => {
    const { key } = operation;
    const number = ++lastNumber;
    open.add(number);
    operation.context.defer(() => void open.delete(number));
    /** The incarnation of each node, as known when the request was first sent to it. */
    const incarnationByNode = new Map<string, number>();
    // Returns the incarnation of `node` to which the request is addressed. If this node's own incarnation is
    // 1, the cluster numbers incarnations from 1, so assume 1 for a peer that has not been seen yet.
    const incarnationOf = (node: string): number =>
      node === self || incarnation === 1 || incarnations.isMet(node)
        ? incarnations.latestOf(node)
        : UNKNOWN_INCARNATION;
    let primary = firstChoice(key);
    for (let attempt = 1; ; attempt++) {
      const life = incarnationByNode.get(primary) ?? incarnationOf(primary);
      incarnationByNode.set(primary, life);
      const [oldestOpen = number] = open;
      const body = { number, oldestOpen, attempt, life, expected };
      const quorumCall = kit.gather(operation, {
        targets: [primary],
        needed: 1,
        outlivesFlush: true,
        request: policyRequest(
          kit,
          kind,
          key,
          record,
          operation.stopsAtTags === true ? { ...body, stopsAtTags: true } : body,
        ),
      });
      await quorumCall.ended;
      const [reply] = quorumCall.replies;
      const answer = reply?.type === "policy-reply" ? readAnswer(reply) : null;
      if (answer === null || reply?.type !== "policy-reply") {
        const problem = `${primary} answered for ${keyText(key)} what no primary says`;
        throw operation.mayHaveHappened
          ? new IndeterminateError(problem, quorumCall.answers())
          : new UnavailableError(problem, quorumCall.answers());
      }
      if (answer.outcome === "unknown" && life === UNKNOWN_INCARNATION) {
        incarnationByNode.set(primary, reply.incarnation);
        continue;
      }
      if (answer.outcome === "unknown") {
        throw new IndeterminateError(
          `${primary} has restarted, or another node has taken ${keyText(key)} over, and nobody knows whether the ` +
            `${operation.kind} has happened; read before you rely on it`,
          quorumCall.answers(),
        );
      }
      if (answer.outcome !== "elsewhere") return { answer, record: reply.record, from: primary };
      hooks.sometimes("sent-elsewhere");
      primary = answer.leader;
    }
  };
}
