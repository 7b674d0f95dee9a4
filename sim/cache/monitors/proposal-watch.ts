/**
 * Whether whoever changes a key under the policy `paxos` goes on from what it has found, makes each change once, and answers only
 * what is decided. A mistake does harm only if others change the key at certain moments.
 */
import type { CacheRecord } from "../../../src/index.ts";
import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import { ballotOf, CHANGES_MAX, sameChanges } from "../../../src/base/record-changes.ts";
import { readAnswer } from "../../../src/policies/paxos/messages.ts";
import { nextBallot } from "../../../src/policies/paxos/promises.ts";
import { readWriteVersion } from "../../../src/replication/policy-bodies.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { newestRecord } from "../../../src/replication/quorum/newest-answer.ts";
import type { Granted, QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../../src/base/messages.ts";
import type { Report } from "./watching.ts";

/** Wall clocks are corrected by less all the time. */
const STEP_BACK_MS = 11;

export interface ProposalWatch {
  /** The operation asks the replicas of its key. */
  asked(operation: Operation, call: QuorumCall, granted?: Granted): void;
  /** The operation has a result. */
  answered(operation: Operation): void;
}

interface Asked {
  /** The last question. */
  call: QuorumCall;
  prepared: { readonly ballot: Version; readonly call: QuorumCall } | null;
  /** The ballots in which it has proposed its change. */
  readonly attempts: Version[];
}

/** What this node has proposed for a key last. */
interface Proposed {
  readonly record: CacheRecord;
  /** How far the wall clock was ahead of the monotonic one when that was over. */
  leadMs: number;
  /** The configuration in which that was over. */
  epoch: number;
}

/** Watches one incarnation of a node. */
export function watchProposals(
  {
    self,
    clock,
    membership,
  }: Pick<PolicyKit, "self" | "clock"> & {
    readonly membership: Pick<PolicyKit["membership"], "epoch">;
  },
  report: Report,
): ProposalWatch {
  const operations = new WeakMap<Operation, Asked>();
  /** By key. */
  const proposals = new Map<string, Proposed>();

  function leadNowMs(): number {
    const { wallMs, monoMs } = clock.now();
    return wallMs - monoMs;
  }

  /** What the proposal is made from: null for nothing, and undefined if it is a record of others, or of before. */
  function baseOf({ key, version }: CacheRecord, { prepared }: Asked): CacheRecord | null | undefined {
    if (prepared !== null && isSame(prepared.ballot, version)) return newestRecord(prepared.call.replies);
    const last = proposals.get(key);
    if (last === undefined || !isSame(nextBallot(last.record.version), version)) return undefined;
    if (leadNowMs() < last.leadMs - STEP_BACK_MS) {
      report(`${self} changed "${key}" from what it knew before its clock was set back`);
    }
    if (membership.epoch !== last.epoch) {
      report(`${self} changed "${key}" from what it knew before its members changed`);
    }
    return last.record;
  }

  function goesOnFrom(base: CacheRecord, record: CacheRecord): boolean {
    const changes = sameChanges(record);
    if (changes.length >= CHANGES_MAX) return true;
    return sameChanges(base).every(
      (change) => change.node === self || changes.some((other) => isSame(other, change)),
    );
  }

  function propose(record: CacheRecord, asked: Asked): void {
    const base = baseOf(record, asked);
    if (base === undefined) return;
    const { key, version } = record;
    const name = `${formatVersion(version)} of "${key}"`;
    if (base !== null && !goesOnFrom(base, record)) {
      report(`${self} proposed ${name}, which leaves out a change of ${formatVersion(base.version)}`);
    }
    if (isSame(ballotOf(record), version)) {
      const contained = base === null ? [] : sameChanges(base);
      if (asked.attempts.some((attempt) => contained.some((change) => isBallotOf(change, attempt)))) {
        report(`${self} proposed ${name}, though ${formatVersion(base?.version as Version)} has that change`);
      }
      asked.attempts.push(version);
    }
    const proposed: Proposed = { record, leadMs: leadNowMs(), epoch: membership.epoch };
    proposals.set(key, proposed);
    void asked.call.ended.then(() => {
      proposed.leadMs = leadNowMs();
      proposed.epoch = membership.epoch;
    });
  }

  return {
    asked(operation, call, granted) {
      const { request } = call;
      if (request.type !== "policy") return;
      const asked = operations.get(operation) ?? { call, prepared: null, attempts: [] };
      operations.set(operation, asked);
      asked.call = call;
      const { kind, key, record, body } = request;
      if (kind === "accept" && record !== null) {
        const isVote = (reply: ReplyMessage | null) => reply === null || hasVoted(reply, record);
        if (granted?.replies.every(isVote) === false) {
          report(`${self} counted a copy of ${formatVersion(record.version)} of "${key}" as a vote`);
        }
        propose(record, asked);
      }
      const ballot = kind === "prepare" ? readWriteVersion(body) : null;
      if (ballot !== null) asked.prepared = { ballot, call };
    },
    answered(operation) {
      const asked = operations.get(operation);
      if (asked === undefined || isDecided(asked.call)) return;
      report(`${self} ended a ${operation.kind} of "${operation.key}" by what was not decided`);
    },
  };
}

function isSame(one: Version, other: Version): boolean {
  return compareVersions(one, other) === 0;
}

/** A touch names the write that it has left besides. */
function isBallotOf({ counter, node, incarnation }: Version, ballot: Version): boolean {
  return isSame({ counter, node, incarnation }, ballot);
}

function hasVoted(reply: ReplyMessage, { version }: CacheRecord): boolean {
  const answer = readAnswer(reply);
  if (reply.type !== "policy-reply" || answer?.outcome !== "holds") return false;
  return answer.isVoted && reply.record !== null && isSame(reply.record.version, version);
}

/** Whether a majority has voted for what was asked about, or holds nothing. */
function isDecided({ request, replies, isComplete }: QuorumCall): boolean {
  if (!isComplete) return false;
  const answers = replies.filter((reply) => reply !== null);
  if (request.type === "policy" && request.kind === "accept") {
    return answers.every((reply) => readAnswer(reply)?.outcome !== "refuses");
  }
  const newest = newestRecord(answers);
  return newest === null || answers.every((reply) => hasVoted(reply, newest));
}
