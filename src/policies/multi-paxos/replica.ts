/**
 * One voting member of a group: follower, candidate or leader. A node has replicas from the end of its
 * catch-up until it retires. Section numbers refer to the Raft dissertation.
 *
 * Raft persists the term and the vote (§3.8). Here a node persists one number, the highest term of all its
 * groups, as its Paxos promise (`promise-log.ts`). Peers pass that number on with their records. A new
 * replica takes part only in later terms, so it need not remember its votes.
 */
import type { Json, PolicyRequest } from "../../base/messages.ts";
import type { CacheRecord } from "../../base/record.ts";
import { recordsOf } from "../../base/state.ts";
import { isCount, isObject, listOf } from "../../replication/policy-bodies.ts";
import { finishedPosition, largeEntryOf, tailOf, unfinishedRecords } from "./entries.ts";
import { responseWithStatus } from "./followers.ts";
import { isDiskFull } from "./full-disks.ts";
import type { Leader, StateMachine } from "./leader.ts";
import type { Log, StepDownReason } from "./log.ts";
import { type Body, failInvariant, isQuorum, type GroupKit, Round } from "./round.ts";
import type { Stalls } from "./stalls.ts";
import { isTerm, startOf, termAt, termOf } from "./terms.ts";

export interface View {
  readonly leader: string | null;
  readonly term: number;
}

export interface ReplicaOwner {
  readonly view: View;
  readonly stalls: Stalls;
  learnLeader(leader: Json | undefined, term: Json | undefined): void;
  resetElectionTimer(): void;
  seekLeaderIfNeeded(): void;
  createStateMachine(leader: Leader): StateMachine;
}

/** The classes that tests can replace with deliberately buggy versions. See `parts.ts`. */
export interface ReplicaParts {
  readonly Leader: typeof Leader;
  readonly Log: typeof Log;
}

type SendReply = (body: Json, record?: CacheRecord | null) => void;

interface Campaign {
  readonly beganMs: number;
  /** The current round of pre-votes or votes. Null while the term is being persisted. */
  round: Round | null;
  untilMs: number;
  /** Writes the new term to disk. Each tick retries it, because a failed disk write never calls back. */
  persistTerm?: () => void;
}

/** Describes an election that a leader has started by stepping down. */
interface LeadershipTransfer {
  readonly endedTerm: number;
  /**
   * True if the candidate is the leader that has just stepped down, and its store has every committed record.
   */
  readonly isRecovered?: boolean;
}

/** How long after an append a follower rejects pre-votes (§4.2.3), in units of `retryMs`. */
const LEADER_STICKINESS = 2;

export class Replica {
  term: number;
  /** The highest term for which this replica has begun a campaign. That term may be on disk already. */
  campaignTermMax = 0;
  leader: Leader | null = null;
  /** The candidate that has this replica's vote. Following a leader counts as a vote for it. */
  votedFor: string | null = null;
  protected votedInTerm: number;
  /** This node may have voted in terms up to this one, in another incarnation or epoch. */
  protected readonly initialTerm: number;
  private readonly group: GroupKit;
  private readonly owner: ReplicaOwner;
  private readonly parts: ReplicaParts;
  /** The time until which a lease that this node granted in another incarnation or epoch may last. */
  private readonly earlierLeaseEndMs: number;
  private campaign: Campaign | null = null;
  private lastAppend = { from: "", term: 0, atMs: -Infinity };
  private noCampaignUntilMs = -Infinity;
  private isClosed = false;

  constructor(group: GroupKit, owner: ReplicaOwner, earlierLeaseEndMs: number, parts: ReplicaParts) {
    this.group = group;
    this.owner = owner;
    this.parts = parts;
    this.earlierLeaseEndMs = earlierLeaseEndMs;
    this.term = this.initialTerm = this.votedInTerm = termOf(group.kit.store.promisedUpTo());
  }

  receive(from: string, request: PolicyRequest, term: number, body: Body): void {
    const reply = this.group.kit.messages.answerLater(from, request);
    const { kind } = request;
    if (kind === "append" || kind === "recover") this.handleAppend(from, term, request, reply);
    else if (kind === "pre-vote") reply(this.handlePreVote(from, term));
    else if (kind === "vote") this.handleVote(from, term, body["after"], reply);
    else if (kind === "timeout-now" && term === this.term && this.mayCampaign())
      this.becomeCandidate(term + 1, { endedTerm: term });
  }

  tick(nowMs: number): void {
    if (this.leader !== null && this.leader.log.term !== this.term)
      return failInvariant(this.group, `it still leads term ${this.leader.log.term} in term ${this.term}`);
    this.leader?.tick(nowMs);
    if (this.campaign === null) return;
    const { untilMs, round, persistTerm } = this.campaign;
    if (nowMs >= untilMs) this.becomeFollower(this.term);
    else if (round === null) persistTerm?.();
    else round.tick(nowMs);
  }

  oldestMs(): number {
    return this.leader?.oldestMs() ?? this.campaign?.beganMs ?? Infinity;
  }

  close(): void {
    this.isClosed = true;
    this.becomeFollower(this.term);
  }

  // Follower

  /**
   * AppendEntries (§3.5). A `recover` request follows the same rules, and its response carries this node's
   * record of the key.
   */
  private handleAppend(from: string, term: number, request: PolicyRequest, reply: SendReply): void {
    const { kind, key, records } = request;
    const { growth, kit } = this.group;
    if (this.isStale(term)) return reply({ term: this.term });
    if (this.owner.stalls.has(term)) return;
    this.follow(from, term);
    this.lastAppend = { from, term, atMs: this.nowMs() };
    this.owner.resetElectionTimer();
    // A read-only leader asks its followers to persist the next term: see `full-disks.ts`.
    const persistNext = isObject(request.body) ? request.body["next"] : undefined;
    const respond = (ok: boolean): void => {
      if (this.isClosed || (records !== undefined && growth.rejects(records))) return;
      if (!this.mayStillAcknowledge(term)) return reply({ term: this.term });
      if (records !== undefined) kit.hooks.crashpoint("before-confirm");
      const isQuorumRead = kind === "recover" && persistNext === undefined;
      reply(responseWithStatus(this.group, ok), isQuorumRead ? kit.store.get(key) : null);
    };
    if (persistNext === "with-space" && isDiskFull(kit)) return respond(false);
    kit.keepPromise(startOf(persistNext === undefined ? term : term + 1), () => {
      // Store nothing if the request has no records, the replica is closed, the term is outdated or the
      // records are rejected. `respond` checks the last three again, and then sends no acknowledgement.
      if (records === undefined || this.isClosed || term < this.term || growth.rejects(records))
        respond(true);
      else this.persistRecords(records, respond);
    });
  }

  /** Calls back when the leader's records are durable, or with false if some were rejected. */
  protected persistRecords(records: readonly CacheRecord[], done: (storedAll: boolean) => void): void {
    this.group.kit.keepAll(records, done);
  }

  /**
   * Whether an append from `term` may still be acknowledged once it is on disk. It may not if a later term
   * has begun, whose leader may have read the store without these records.
   */
  protected mayStillAcknowledge(term: number): boolean {
    return term >= this.term;
  }

  /** A replica rejects requests with a stale term (§3.3). */
  private isStale(term: number): boolean {
    return term < this.term || term <= this.initialTerm;
  }

  /** Follows the leader or candidate of that term, which ends this replica's own campaign (§3.4). */
  follow(node: string, term: number): void {
    if (term < this.term || node === this.group.kit.self) return;
    if (term < this.votedInTerm)
      return failInvariant(
        this.group,
        `it follows ${node} in term ${term}, after voting in term ${this.votedInTerm}`,
      );
    this.becomeFollower(term);
    this.votedFor = node;
    this.votedInTerm = term;
  }

  /** Whether this replica has accepted an append of that term, and has not entered a later term. */
  isFollowerIn(term: number): boolean {
    return this.term === term && this.lastAppend.term === term;
  }

  /** A replica that sees a later term becomes a follower in it (§3.3). */
  observeTerm(term: number): void {
    if (term > this.term) this.becomeFollower(term);
  }

  private becomeFollower(term: number): void {
    if (term > this.term || this.votedFor === this.group.kit.self) this.votedFor = null;
    this.term = Math.max(this.term, term);
    this.leader?.close();
    this.leader = null;
    this.campaign?.round?.close();
    this.campaign = null;
  }

  // Voter

  /**
   * Names the leader if one seems to be alive. Otherwise says whether the candidate would get this replica's
   * vote.
   */
  private handlePreVote(candidate: string, candidateViewTerm: number): Body {
    const { kit, pace } = this.group;
    const { leader, term } = this.owner.view;
    const hasOtherLeader =
      leader !== null && leader === this.votedFor && leader !== candidate && !kit.incarnations.isDown(leader);
    const slowdown = pace.slowdown();
    // While the leader is busy with a large transaction, treat it as active from the start of that work. The
    // candidate may not know of the transaction.
    const lastActiveMs = Math.max(this.lastAppend.atMs, slowdown > 1 ? pace.sinceMs : -Infinity);
    const isActive =
      this.nowMs() < lastActiveMs + LEADER_STICKINESS * kit.timing.retryMs * slowdown &&
      !this.owner.stalls.has(term);
    if (this.leader !== null || (hasOtherLeader && (term > candidateViewTerm || isActive)))
      return { leader, term };
    return { ok: !this.isBoundByLease(candidate), highest: this.highestKnownTerm() };
  }

  /**
   * RequestVote (§3.4). There is no election restriction (§3.6.1), because the winner recovers from a quorum:
   * see `recovery.ts`.
   */
  private handleVote(candidate: string, term: number, endedTerm: Json | undefined, reply: SendReply): void {
    const { kit, commits, pace } = this.group;
    if (this.isStale(term) || this.hasVotedForAnother(candidate, term)) return reply({ term: this.term });
    if (this.isBoundByLease(candidate, endedTerm)) return;
    // A candidate that does not receive its votes keeps retrying. That must not delay the next election.
    const isRetry = term === this.votedInTerm && this.votedFor === candidate;
    this.follow(candidate, term);
    if (!isRetry) this.owner.resetElectionTimer();
    this.persistVote(term, () => {
      if (this.isClosed) return;
      const { entry, last } = tailOf(kit);
      const body = { ok: true, commits: commits.all(), isEmpty: kit.state.deref().records.size === 0, last };
      // Look for a large transaction entry only on the candidate's first request. Doing so on each retry
      // would delay the election further.
      const large = isRetry ? null : largeEntryOf(kit);
      // Allow the new leader extra time: it may have to replicate the large entry again, and sends nothing
      // while it prepares that.
      if (large !== null) pace.begin("leader", large.keys);
      reply(large?.isApplied === true ? { ...body, applied: large.position } : body, entry);
    });
  }

  /** Election Safety (§3.4): a replica has one vote in each term. */
  protected hasVotedForAnother(candidate: string, term: number): boolean {
    const { self } = this.group.kit;
    // Only the candidate itself counts its vote for itself, so it may withdraw and vote for a rival with a
    // lower name. That settles most split votes.
    const withdraws = this.votedFor === self && this.leader === null && candidate < self;
    return term <= this.votedInTerm && this.votedFor !== candidate && !withdraws;
  }

  /**
   * Persists a vote in `term`. Calls back once it is durable, after which this node cannot take part in that
   * term or an earlier one, even after a restart.
   */
  protected persistVote(term: number, done: () => void): void {
    this.group.kit.keepPromise(startOf(term), done);
  }

  /**
   * Whether a node other than the candidate may hold a lease from this replica (§6.4.1).
   *
   * @param endedTerm a term whose leader has stepped down, and so has given up its lease
   */
  protected isBoundByLease(candidate: string, endedTerm: Json = null): boolean {
    const { from, term, atMs } = this.lastAppend;
    const nowMs = this.nowMs();
    if (nowMs < this.earlierLeaseEndMs) return true;
    return from !== candidate && term !== endedTerm && nowMs < atMs + this.group.leaseMs;
  }

  // Candidate

  /**
   * Pre-vote (§9.6): asks whether this replica could win, which changes no term and so disturbs no leader.
   */
  startPreVote(): void {
    const { group, owner } = this;
    if (this.leader !== null || this.campaign !== null) return;
    if (!this.mayCampaign() || this.isBoundByLease(group.kit.self)) return;
    const campaign = this.beginCampaign();
    let highest = this.highestKnownTerm();
    const request = { kind: "pre-vote", key: group.key, body: { term: owner.view.term } };
    const round: Round = new Round(group, request, (_from, { body }) => {
      if (isTerm(body["highest"])) highest = Math.max(highest, body["highest"]);
      owner.learnLeader(body["leader"], body["term"]);
      if (this.campaign === campaign && round.hasQuorum)
        this.becomeCandidate(Math.max(highest, this.term) + 1);
    });
    campaign.round = round;
    round.send();
    round.addOwnAck();
  }

  /** Persists the term before requesting votes, so that a node with a broken disk deposes no leader. */
  private becomeCandidate(term: number, transfer?: LeadershipTransfer): void {
    const campaign = this.beginCampaign();
    this.campaignTermMax = Math.max(this.campaignTermMax, term);
    const persistTerm = (): void =>
      this.group.kit.keepPromise(startOf(term), () => this.requestVotes(campaign, term, transfer));
    campaign.persistTerm = persistTerm;
    persistTerm();
  }

  private requestVotes(campaign: Campaign, term: number, transfer: LeadershipTransfer | undefined): void {
    const { group } = this;
    const { self, timing, random, hooks } = group.kit;
    const { endedTerm = null, isRecovered = false } = transfer ?? {};
    if (this.campaign !== campaign || campaign.round !== null || this.isBoundByLease(self, endedTerm)) return;
    if (term <= this.term || term <= this.votedInTerm)
      return failInvariant(
        group,
        `it runs for term ${term}, but is in term ${this.term} and has voted in term ${this.votedInTerm}`,
      );
    this.term = this.votedInTerm = term;
    this.votedFor = self;
    const request = { kind: "vote", key: group.key, body: { term, after: endedTerm } };
    const round: Round = new Round(group, request, (_from, { body }) => {
      for (const commitIndex of listOf(body["commits"])) group.commits.note(commitIndex);
      if (this.campaign !== campaign) return;
      if (round.hasQuorum) return this.becomeLeader(round, isRecovered);
      if (!isCount(body["term"])) return;
      // A voter has rejected the term. Giving up after a random time avoids another split vote (§3.4).
      hooks.sometimes("outbid");
      campaign.untilMs = Math.min(campaign.untilMs, this.nowMs() + timing.retryMs * random());
    });
    campaign.round = round;
    round.send();
    round.addOwnAck();
  }

  private beginCampaign(): Campaign {
    const { timing, random } = this.group.kit;
    const beganMs = this.nowMs();
    this.becomeFollower(this.term);
    this.group.wake();
    return (this.campaign = { beganMs, round: null, untilMs: beganMs + timing.deadlineMs * (1 + random()) });
  }

  private mayCampaign(): boolean {
    return this.nowMs() >= this.noCampaignUntilMs;
  }

  /**
   * The highest term implied by this node's state, its stored versions and the wall clock. A new term must
   * exceed it, so that new versions also exceed those that another policy has written.
   */
  private highestKnownTerm(): number {
    const { store, state, clock } = this.group.kit;
    const counter = Math.max(store.promisedUpTo(), store.forgotten(), recordsOf(state).counterMax);
    return Math.max(this.term, termOf(counter), termAt(clock.now().wallMs));
  }

  // Leader

  private becomeLeader(election: Round, isRecovered: boolean): void {
    const { group, term, parts, owner } = this;
    const { self, hooks, membership } = group.kit;
    if (this.votedFor !== self || this.votedInTerm !== term)
      return failInvariant(
        group,
        `it has won term ${term}, but voted for ${this.votedFor} in term ${this.votedInTerm}`,
      );
    if (!isQuorum(group.replicas, (node) => election.acks.has(node)))
      return failInvariant(
        group,
        `it has won term ${term} with only the votes of [${[...election.acks.keys()].join(", ")}]`,
      );
    hooks.elected?.({ group: `${group.name} in epoch ${membership.epoch}`, term });
    election.close();
    this.campaign = null;
    const leader: Leader = new parts.Leader(group, {
      term,
      election,
      Log: parts.Log,
      stepDown: (reason) => this.stepDown(leader, reason),
      createStateMachine: (elected) => owner.createStateMachine(elected),
    });
    this.leader = leader;
    leader.log.recovery.isComplete ||= isRecovered;
    leader.log.recovery.advance(election.acks);
    leader.log.followers.updateFromVotes(election.acks);
    const finished = finishedPosition(group.kit, election.acks);
    if (finished === null) leader.repeatEntry(unfinishedRecords(group.kit, election.acks));
    else leader.adoptEntry(finished);
    // The first append announces the new leader, even if it is empty (§3.4).
    leader.log.afterCommit(() => {});
    owner.learnLeader(self, term);
  }

  private stepDown(leader: Leader, reason: StepDownReason): void {
    if (this.leader !== leader) return;
    const { term } = this;
    if (reason === "term-exhausted")
      return this.becomeCandidate(term + 1, { endedTerm: term, isRecovered: leader.log.hasStoredAll() });
    if (reason === "cannot-store") {
      this.noCampaignUntilMs = this.nowMs() + LEADER_STICKINESS * this.group.kit.timing.retryMs;
      this.transferLeadership();
    } else this.becomeFollower(reason === "no-quorum" ? term : reason);
    this.owner.seekLeaderIfNeeded();
  }

  /** Steps down, and tells a follower to start an election at once (§3.10). */
  transferLeadership(): void {
    const { kit, key } = this.group;
    const successor = this.leader?.log.successor ?? null;
    this.becomeFollower(this.term);
    if (successor !== null)
      kit.messages.send(successor, { kind: "timeout-now", key, body: { term: this.term } });
  }

  private nowMs(): number {
    return this.group.kit.clock.now().monoMs;
  }
}
