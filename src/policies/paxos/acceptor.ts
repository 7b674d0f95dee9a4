/**
 * The Paxos acceptor: makes promises, votes, and reports its records.
 *
 * With a write-ahead log, a promise or vote is acknowledged only once it is durable. If a higher ballot is promised while a
 * record is being written, the record is kept as a copy but not acknowledged.
 */
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { readWriteVersion, replyTo } from "../../replication/policy-bodies.ts";
import type { PolicyReply, PolicyRequest } from "../../base/messages.ts";
import type { PaxosReply } from "./messages.ts";
import type { Promises } from "./promises.ts";
import { createSameEnds } from "./same-ends.ts";

/** Handles a proposer's request. Returns the response, or null if there is none or it will be sent later with `kit.reply`. */
export type Accept = (from: string, request: PolicyRequest) => PolicyReply | null;

/** @param onBallot called with the counter of every ballot that this acceptor sees */
export function createAcceptor(
  kit: PolicyKit,
  promises: Promises,
  onBallot: (counter: number) => void,
): Accept {
  const { self, catchUp, hooks, membership, store } = kit;
  const sameEnds = createSameEnds();

  function answerWith(
    request: PolicyRequest,
    answer: PaxosReply,
    record: CacheRecord | null = null,
  ): PolicyReply {
    return replyTo(kit, request, { ...answer }, record);
  }

  /** Responds with the key's current state, or returns null if this node may not vote. */
  function answerHeld(request: PolicyRequest): PolicyReply | null {
    const { key } = request;
    if (!mayVote(key)) return null;
    const record = store.get(key);
    const answer: PaxosReply = {
      outcome: "holds",
      isVoted: record !== undefined && promises.hasVotedFor(record),
      forgotten: promises.forgotten(key),
      isFull: record === undefined && store.isFull(),
      ...(record !== undefined && store.isFull(record) && { isShort: true }),
    };
    return answerWith(request, answer, record ?? null);
  }

  function mayVote(key: string): boolean {
    if (catchUp.mayVote(key)) return true;
    hooks.sometimes("no-vote");
    return false;
  }

  /**
   * Responds once a write is durable: through the return value if that is immediate, and otherwise with `kit.reply`.
   * @param keep starts the write, and calls back with a function that builds the response
   */
  function whenKept(
    from: string,
    keep: (done: (answer: () => PolicyReply | null) => void) => void,
  ): PolicyReply | null {
    const { epoch } = membership;
    let reply: PolicyReply | null = null;
    let isLate = false;
    keep((answer) => {
      // Drop the response if the membership changed during the write.
      const message = membership.epoch === epoch ? answer() : null;
      if (!isLate) reply = message;
      else if (message !== null) kit.reply(from, message);
    });
    isLate = true;
    return reply;
  }

  function prepare(from: string, request: PolicyRequest, ballot: Version): PolicyReply | null {
    const { key } = request;
    if (!mayVote(key)) return null;
    const counter = promises.obstacle(key, ballot);
    if (counter !== null) return answerWith(request, { outcome: "refuses", counter });
    promises.make(key, ballot);
    return whenKept(from, (done) => kit.keepPromise(ballot.counter, () => done(() => answerHeld(request))));
  }

  function accept(from: string, request: PolicyRequest, asked: CacheRecord): PolicyReply | null {
    const { key, version } = asked;
    const held = store.get(key);
    const endOf = readWriteVersion(request.body);
    const record = endOf === null ? asked : sameEnds.withBestEnd(asked, held, endOf);
    if (held !== undefined && compareVersions(held.version, version) === 0) return confirm(request, record);
    const counter = promises.obstacle(key, version);
    if (counter !== null) {
      return mayVote(key) ? answerWith(request, { outcome: "refuses", counter }) : null;
    }
    return whenKept(from, (done) =>
      kit.keep(record, (end) => {
        if (end === "failed") return;
        hooks.crashpoint(from === self ? "after-own-store" : "before-confirm");
        done(() => (end === "kept" ? confirm(request, record) : refuseForRoom(request)));
      }),
    );
  }

  function refuseForRoom(request: PolicyRequest): PolicyReply | null {
    return mayVote(request.key) ? answerWith(request, { outcome: "full" }) : null;
  }

  /** Acknowledges a stored record, unless a newer record or a higher promise has arrived meanwhile. */
  function confirm(request: PolicyRequest, { key, version }: CacheRecord): PolicyReply | null {
    if (!mayVote(key)) return null;
    const held = store.get(key);
    if (held === undefined || compareVersions(held.version, version) !== 0 || !promises.hasVotedFor(held)) {
      return answerWith(request, { outcome: "refuses", counter: promises.lowest(key) });
    }
    promises.noteVote(held);
    return answerWith(request, { outcome: "accepts", ...(store.isFull(held) && { isShort: true }) });
  }

  return (from, request) => {
    const { kind, key, record, body } = request;
    switch (kind) {
      case "look":
        return answerHeld(request);
      case "prepare": {
        const ballot = readWriteVersion(body);
        if (ballot === null) return null;
        onBallot(ballot.counter);
        return prepare(from, request, ballot);
      }
      case "accept":
        if (record?.key !== key) return null;
        onBallot(record.version.counter + 1);
        return accept(from, request, record);
      default:
        return null;
    }
  };
}
