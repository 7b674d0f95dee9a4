/**
 * The coordinator's side: hands a request to the primary of its key, and follows where it is sent.
 *
 * A write is carried out once. It stays with the node that it was handed to, through a change of members too, until that
 * one has carried it out or says that it will not (see `RequestLedger`). A node that has restarted cannot know what its
 * former incarnation did with it, nor one that had to stop leading while the write went to its disk; then nobody knows.
 */
import { IndeterminateError, UnavailableError } from "../../base/errors.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { type PrimaryReply, type AskKind, readAnswer } from "./messages.ts";
import { leadersAmong } from "./rights.ts";
import { keyText } from "../../base/key-names.ts";

/** No incarnation has this number, so nobody carries out a write that is for it. The answer has the right one. */
const UNKNOWN_INCARNATION = 0;

/** What came of it, but for where else it was sent on the way. */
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
  const { self, incarnation, incarnations, membership, rpc, state, hooks } = kit;
  /**
   * Numbers of what this node has asked primaries for and may still ask, oldest first. They count from the first question: an
   * operation that begins early may ask late, as the storing of a loaded value does, and must not be taken for over then.
   */
  const open = new Set<number>();
  hooks.holds?.("open numbers of requests", () => open.size);
  let lastNumber = 0;

  function firstChoice(key: string): string {
    const { nodes } = state.deref();
    const leaders = leadersAmong(membership.quorumsOf(key));
    return leaders.find((replica) => nodes.get(replica)?.isSuspected !== true) ?? leaders[0] ?? self;
  }

  return async (operation, kind, record, expected = null) => {
    const { key } = operation;
    const number = ++lastNumber;
    open.add(number);
    operation.context.defer(() => void open.delete(number));
    /** The incarnation of each node that was asked, as far as it was known then. */
    const incarnationByNode = new Map<string, number>();
    // Where this node is in incarnation 1, incarnations are counted, and so is the first one of whoever was not heard of yet.
    const incarnationOf = (node: string): number =>
      node === self || incarnation === 1 || incarnations.isMet(node)
        ? incarnations.latestOf(node)
        : UNKNOWN_INCARNATION;
    let primary = firstChoice(key);
    for (let attempt = 1; ; attempt++) {
      const life = incarnationByNode.get(primary) ?? incarnationOf(primary);
      incarnationByNode.set(primary, life);
      const [oldestOpen = number] = open;
      const request = rpc.nextRequest();
      const quorumCall = kit.gather(operation, {
        targets: [primary],
        needed: 1,
        outlivesFlush: true,
        request: {
          type: "policy",
          incarnation,
          request,
          kind,
          key,
          record,
          body: { number, oldestOpen, attempt, life, expected },
        },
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
