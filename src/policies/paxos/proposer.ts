/**
 * The coordinator's side: the two steps of a ballot, each a question to a majority of the key's replicas.
 *
 * Who is refused tries again with a higher ballot. If somebody else was quicker, it waits first, for a random time that grows
 * with every attempt and with how long answers take: so of several who outbid each other one gets through, and then the next.
 */
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import { majorityOf } from "../../replication/membership/placement.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { writeWriteVersion } from "../../replication/policy-bodies.ts";
import { fullError } from "../capacity.ts";
import type { QuorumCall, Granted } from "../../replication/quorum/quorum-call.ts";
import { newestRecord } from "../../replication/quorum/newest-answer.ts";
import { pause } from "../../base/timers.ts";
import type { Json } from "../../base/messages.ts";
import type { Ballots } from "./ballots.ts";
import { type AskKind, readAnswer, saidIn } from "./messages.ts";
import { isFull } from "./capacity.ts";
import { isVoteFor } from "./votes.ts";

/** What a majority of the replicas has answered. */
export interface MajorityAnswer {
  readonly quorumCall: QuorumCall;
  /** The newest; null when none of them holds anything. */
  readonly record: CacheRecord | null;
  /** It was decided on: all of them have voted for it, or there is nothing. */
  readonly isDecided: boolean;
}

export interface Proposer {
  look(operation: Operation): Promise<MajorityAnswer>;
  /**
   * Until it has the promise of a majority.
   *
   * @param isSettled asked whenever somebody else was quicker: whether the promise is still needed
   * @returns null if it is not
   */
  prepare(
    operation: Operation,
    isSettled?: () => Promise<boolean>,
  ): Promise<(MajorityAnswer & { readonly ballot: Version }) | null>;
  /**
   * False when a replica was promised to a higher ballot: the record may be decided on all the same, or later.
   * @param votes from an earlier question
   * @param endOf the version before, if the record ends when that would have
   */
  accept(
    operation: Operation,
    record: CacheRecord,
    votes?: Granted,
    endOf?: Version | null,
  ): Promise<boolean>;
  /**
   * Lets others go first, the longer the more often it was outbid.
   * @param isSettled asked then: whether there is nothing left to decide
   */
  giveWay(operation: Operation, attempt: number, isSettled?: () => Promise<boolean>): Promise<boolean>;
}

/** No wait is longer than that of so many attempts. */
const DOUBLINGS_MAX = 6;

export function createProposer(kit: PolicyKit, ballots: Ballots, lowest: (key: string) => number): Proposer {
  const { self, clock, hooks, incarnation, placement, random, rpc, timing } = kit;
  const needed = majorityOf(placement.replication);
  /** How long a majority took to answer last. */
  let answerMs = 0;

  async function ask(
    operation: Operation,
    kind: AskKind,
    record: CacheRecord | null,
    body: Json,
    granted?: Granted,
  ): Promise<QuorumCall> {
    const { key } = operation;
    const startMs = clock.now().monoMs;
    const quorumCall = kit.gather(operation, {
      needed,
      request: { type: "policy", incarnation, request: rpc.nextRequest(), kind, key, record, body },
      granted,
      refuses: isFull,
      says: saidIn,
    });
    await quorumCall.ended;
    // It only took longer if something was lost, or if members changed meanwhile.
    answerMs = Math.min(clock.now().monoMs - startMs, timing.retryMs);
    return quorumCall;
  }

  /** The highest counter with which somebody refused; null when nobody did. */
  function outbidBy({ replies }: QuorumCall): number | null {
    let highest: number | null = null;
    for (const reply of replies) {
      const answer = readAnswer(reply);
      if (answer?.outcome === "refuses") highest = Math.max(highest ?? 0, answer.counter);
    }
    if (highest !== null) {
      ballots.note(highest);
      hooks.sometimes("outbid");
    }
    return highest;
  }

  function majorityAnswerOf(quorumCall: QuorumCall): MajorityAnswer {
    const record = newestRecord(quorumCall.replies);
    const isDecided = quorumCall.replies.every((reply) => reply === null || isVoteFor(reply, record));
    if (record !== null) ballots.note(record.version.counter + 1);
    return { quorumCall, record, isDecided };
  }

  async function giveWay(
    operation: Operation,
    attempt: number,
    isSettled?: () => Promise<boolean>,
  ): Promise<boolean> {
    const longestMs = Math.max(1, answerMs) * (1 << Math.min(attempt, DOUBLINGS_MAX));
    // Who wants the same as others only has to wait until the last of them has its votes, which takes one more round trip.
    const othersMs = isSettled === undefined ? 0 : answerMs;
    await pause(clock, operation.context, 1 + Math.floor(othersMs + random() * longestMs));
    return (await isSettled?.()) ?? false;
  }

  return {
    giveWay,
    look: async (operation) => majorityAnswerOf(await ask(operation, "look", null, null)),
    async prepare(operation, isSettled) {
      ballots.note(lowest(operation.key));
      for (let attempt = 0; ; attempt++) {
        if (hooks.maybe("skip-counters")) ballots.note(ballots.next() + 1000);
        const ballot = { counter: ballots.next(), node: self, incarnation };
        const quorumCall = await ask(operation, "prepare", null, writeWriteVersion(ballot));
        if (outbidBy(quorumCall) === null) return { ...majorityAnswerOf(quorumCall), ballot };
        // At first it could not know how high to go.
        if (attempt === 0 && isSettled === undefined) continue;
        if (await giveWay(operation, attempt, isSettled)) return null;
      }
    },
    async accept(operation, record, votes, endOf = null) {
      // No ballot is used for two records, not even if nobody answers.
      ballots.note(record.version.counter);
      const quorumCall = await ask(operation, "accept", record, writeWriteVersion(endOf), votes);
      report(quorumCall);
      if (!quorumCall.isComplete) throw fullError(operation, quorumCall);
      const isAccepted = outbidBy(quorumCall) === null;
      if (isAccepted) hooks.witness?.confirmed(record);
      return isAccepted;

      function report({ targets, replies }: QuorumCall): void {
        const { id, key } = operation;
        for (const [place, reply] of replies.entries()) {
          const nodeId = targets[place] as string;
          const outcome = readAnswer(reply)?.outcome;
          if (nodeId === self) continue;
          if (outcome === "accepts")
            kit.emit({ type: "cache.replication.success", operation: id, key, nodeId });
          else if (outcome === "full") {
            const error = "the store is full";
            kit.emit({ type: "cache.replication.failure", operation: id, key, nodeId, error });
          }
        }
      }
    },
  };
}
