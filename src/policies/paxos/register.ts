/**
 * One register for each key, which is read and changed by rounds of Paxos.
 *
 * A change is a function of what is held. Its proposer prepares a ballot, applies the function to the newest record that a
 * majority reports, and asks to accept the result. While nobody else comes it goes on from there with its next change, in
 * one round trip: accepting a ballot promises the next one too (see `promises.ts`).
 *
 * A change whose confirmation was lost is made once all the same: see `record-changes.ts`.
 */
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import { majorityOf } from "../../replication/membership/placement.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { requireFit } from "../capacity.ts";
import { sameChanges, touchOf } from "../../base/record-changes.ts";
import type { Next } from "./own-records.ts";
import type { PaxosParts } from "./parts.ts";
import type { Proposer, MajorityAnswer } from "./proposer.ts";
import { isShortOfRoom, requireRoom } from "./capacity.ts";
import { lostSight } from "../register/lost-sight.ts";
import { createTurns } from "../register/turns.ts";
import type { Change, Decide } from "../register/changes.ts";
import { isVoteFor } from "./votes.ts";

export interface Register {
  /** What a majority of the replicas holds, live or not. */
  read(operation: Operation): Promise<MajorityAnswer>;
  /** Resolves when the change is decided on, or when it is certain that there is none to make. */
  change<Result>(operation: Operation, decide: Decide<Result>): Promise<Result>;
  /** Nobody is changing the key through this node. */
  readonly isFree: (key: string) => boolean;
}

interface Attempt<Result> {
  readonly version: Version;
  readonly result: Result;
}

/** @param lowest a counter below which ballots for the key are refused, as far as this node knows */
export function createRegister(
  kit: PolicyKit,
  proposer: Proposer,
  lowest: (key: string) => number,
  { attemptIn, changesWith, createOwnRecords }: PaxosParts,
): Register {
  const { clock, hooks, incarnations, membership, state, store, ttl } = kit;
  const turns = createTurns(hooks);
  const own = createOwnRecords(clock, lowest, (key) => store.get(key), hooks);
  membership.onMove(() => own.clear());
  let knownIncarnations = incarnations.restarted;

  /**
   * If most replicas restart empty, they forget later changes, and accept an outdated guess. So this node prepares a ballot when it
   * has heard of a restart, or suspects most replicas and may have missed one.
   */
  function guessAt(key: string): Next | null {
    if (knownIncarnations !== incarnations.restarted) own.clear();
    knownIncarnations = incarnations.restarted;
    const guess = own.take(key);
    if (guess === null) return null;
    const { nodes } = state.deref();
    const silent = membership.ownersOf(key).filter((replica) => nodes.get(replica)?.isSuspected === true);
    return silent.length > membership.replication - majorityOf(membership.replication) ? null : guess;
  }

  /** The value was evicted, or has expired by this node's clock; others may still take it for live. */
  function isOver(record: CacheRecord): boolean {
    return record.value === null ? store.isStub(record) : !ttl.isServable(record, ttl.nowMs());
  }

  /**
   * @param lookAgain for what changes nothing: what it finds when somebody else has decided meanwhile. Many who want the
   *   same would outbid each other otherwise.
   */
  async function change<Result>(
    operation: Operation,
    decide: Decide<Result>,
    lookAgain?: () => Promise<{ readonly result: Result } | null>,
  ): Promise<Result> {
    const { key, number } = operation;
    await turns.take(operation);
    const attempts: Attempt<Result>[] = [];
    let guess = guessAt(key);
    const meanwhile: { found: { readonly result: Result } | null } = { found: null };
    const isSettled = lookAgain && (async () => (meanwhile.found = await lookAgain()) !== null);
    for (let round = 0; ; round++) {
      const prepared = guess ?? (await proposer.prepare(operation, isSettled));
      if (prepared === null && meanwhile.found !== null) return meanwhile.found.result;
      if (prepared === null) continue;
      const { ballot, record } = prepared;
      const made = attemptIn(record, attempts);
      if (made === "unknown") throw lostSight(operation);
      if (made !== null) hooks.sometimes("changed-already");
      const change: Change<Result> =
        made === null ? decide(record, ballot) : { next: null, result: made.result };
      const { next, result } = change;
      let { keepsEnd = false } = change;
      let proposed: CacheRecord;
      if (next !== null) {
        if ("quorumCall" in prepared) {
          requireFit(store, operation, next.value);
          requireRoom(operation, prepared.quorumCall, next.value);
        } else if (guess !== null && !store.hasRoomFor({ key, value: next.value })) {
          // Replicas report their room when they are asked to prepare a ballot.
          guess = null;
          continue;
        }
        const attempt = change.isTouch === true && record !== null ? touchOf(record, ballot) : ballot;
        const changes = changesWith(attempt, record);
        proposed = { key, operation: number, ...next, version: ballot, ...(changes && { changes }) };
        attempts.push({ version: attempt, result });
        hooks.crashpoint("before-store");
        operation.mayHaveHappened = true;
      } else {
        // No attempt that a replica may have kept must win later, since the client is told that it was not made.
        const isOpen = made === null && attempts.length > 0;
        const hasEnded = made === null && record !== null && isOver(record);
        if ((record === null || prepared.isDecided) && !hasEnded && !isOpen) return result;
        // It stays what its author has written.
        let same = record ?? { key, value: null, expireAtMs: operation.startedMs, operation: number };
        if (hasEnded) same = ended(record, operation);
        keepsEnd = !hasEnded;
        const changes = record === null ? undefined : sameChanges(record);
        proposed = { ...same, version: ballot, ...(changes && { changes }) };
      }
      const endOf = keepsEnd && ttl.isRestated && record !== null ? record.version : null;
      const backMs = ttl.setBackMs();
      if (await proposer.accept(operation, proposed, undefined, endOf)) {
        const isFlushed = membership.isFlushed(key, operation.gather?.epoch ?? 0);
        // If the clock was set back meanwhile, the record ends earlier than it says here.
        if (!isFlushed && !isShortOfRoom(operation) && ttl.setBackMs() === backMs) own.put(proposed);
        hooks.crashpoint("before-acknowledge");
        return result;
      }
      // That somebody else had come before a guess is no reason to wait: that may be long ago.
      if (guess === null) await proposer.giveWay(operation, round, isSettled);
      guess = null;
      if (meanwhile.found !== null) return meanwhile.found.result;
    }
  }

  /** What is held, and whether it was decided on, if need be with the votes that this node has asked for. */
  async function lookAndHelp(operation: Operation): Promise<MajorityAnswer> {
    const answer = await proposer.look(operation);
    const { isDecided, quorumCall, record } = answer;
    if (record === null) return answer;
    if (isOver(record)) {
      hooks.sometimes("expired-read");
      return { ...answer, isDecided: false };
    }
    if (isDecided && !hooks.maybe("write-back")) return answer;
    if (!isDecided) hooks.sometimes("answers-differ");
    // Most of the time its proposer is about to succeed, and asking for the same votes helps it.
    const votes = isDecided ? undefined : quorumCall.grant((reply) => isVoteFor(reply, record));
    return { ...answer, isDecided: await proposer.accept(operation, record, votes) };
  }

  return {
    change,
    isFree: turns.isFree,
    async read(operation) {
      const answer = await lookAndHelp(operation);
      if (answer.isDecided) return answer;
      const record = await change(
        operation,
        (held) => ({ next: null, result: held !== null && isOver(held) ? ended(held, operation) : held }),
        async () => {
          const seen = await lookAndHelp(operation);
          return seen.isDecided ? { result: seen.record } : null;
        },
      );
      return { ...answer, record, isDecided: true };
    },
  };
}

/**
 * What a record becomes when somebody acts on the end of its time. Otherwise a change of a node whose clock is behind, or that
 * has looked before, could still build on the value after somebody has found nothing.
 */
function ended(record: CacheRecord, { startedMs, number }: Operation): CacheRecord {
  return { ...record, value: null, expireAtMs: startedMs, operation: number };
}
