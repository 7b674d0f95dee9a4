/**
 * One voting member of a group: follower, candidate or leader. It exists only once its node has caught up, and until it retires.
 *
 * Only the highest term of all groups is durable, as the node's promise (`promise-log.ts`). Peers hand that number on with their
 * records. A new replica takes part only in later terms, so it needs no memory of whom it has voted for.
 */
import type { Json, PolicyRequest } from "../../base/messages.ts";
import type { CacheRecord } from "../../base/record.ts";
import { recordsOf } from "../../base/state.ts";
import { isCount, isObject } from "../../replication/policy-bodies.ts";
import { listOf } from "./commands.ts";
import { finishedPosition, largeEntryOf, tailOf, unfinishedRecords } from "./entries.ts";
import { isDiskFull } from "./full-disks.ts";
import type { Leader, LeaderParts } from "./leader.ts";
import type { Resignation } from "./log.ts";
import { type Body, failInvariant, type GroupKit, Round } from "./round.ts";
import type { Stalls } from "./stalls.ts";
import { isTerm, startOf, termAt, termOf } from "./terms.ts";

/** The latest leader that a node knows of. */
export interface View {
  readonly leader: string | null;
  readonly term: number;
}

export interface ReplicaOwner {
  readonly view: View;
  readonly stalls: Stalls;
  learn(leader: Json | undefined, term: Json | undefined): void;
  /** A leader, or a candidate that has just got this node's vote, is alive. */
  hear(): void;
  /** There may be no leader any more. */
  review(): void;
}

/** See `parts.ts`. */
export interface ReplicaParts extends LeaderParts {
  readonly Leader: typeof Leader;
}

type Reply = (body: Json, record?: CacheRecord | null) => void;

interface Campaign {
  readonly beganMs: number;
  /** Null while the term goes to the disk. */
  round: Round | null;
  untilMs: number;
  /** Writes the term. A disk that refuses it never answers. */
  keepTerm?: () => void;
}

/** In units of `retryMs`: for how long after an append a follower refuses pre-votes. */
const LOYALTY = 2;
/** Stands for any value that is held. */
const HELD: CacheRecord = {
  key: "",
  version: { counter: 0, node: "", incarnation: 1 },
  value: "",
  expireAtMs: 0,
  operation: 0,
};

export class Replica {
  term: number;
  /** The highest term for which it has begun to run. The disk may have it. */
  sought = 0;
  leader: Leader | null = null;
  /** The leader of this term, or the candidate that has this node's vote. */
  followed: string | null = null;
  private readonly group: GroupKit;
  private readonly owner: ReplicaOwner;
  private readonly parts: ReplicaParts;
  /** This node may have voted in terms up to this one, in another incarnation or epoch. */
  protected readonly floor: number;
  /** Until then, a lease from that time may last. */
  private readonly quietUntilMs: number;
  protected votedIn: number;
  private campaign: Campaign | null = null;
  private lastAppend = { from: "", term: 0, atMs: -Infinity };
  private abstainsUntilMs = -Infinity;
  private isClosed = false;

  constructor(group: GroupKit, owner: ReplicaOwner, quietUntilMs: number, parts: ReplicaParts) {
    this.group = group;
    this.owner = owner;
    this.parts = parts;
    this.quietUntilMs = quietUntilMs;
    this.term = this.floor = this.votedIn = termOf(group.kit.store.promisedUpTo());
  }

  answer(from: string, request: PolicyRequest, term: number, body: Body): void {
    const reply = this.group.kit.messages.answerLater(from, request);
    const { kind } = request;
    if (kind === "pre-vote") reply(this.preVote(from, term));
    else if (kind === "vote") this.vote(from, term, body["after"], reply);
    else if (kind === "append" || kind === "recover") this.follow(from, term, request, reply);
    else if (kind === "timeout-now" && term === this.term && this.isFit()) this.stand(term + 1, term);
  }

  /** Asks whether it could win, which changes no term and so disturbs no leader (pre-vote). */
  run(): void {
    const { group, owner } = this;
    if (this.leader !== null || this.campaign !== null || !this.isFit() || this.isBound(group.kit.self))
      return;
    const campaign = this.begin();
    let highest = this.highest();
    const round: Round = new Round(
      group,
      { kind: "pre-vote", key: group.key, body: { term: owner.view.term } },
      (_from, { body }) => {
        if (isTerm(body["highest"])) highest = Math.max(highest, body["highest"]);
        owner.learn(body["leader"], body["term"]);
        if (this.campaign === campaign && round.isAgreed) this.stand(Math.max(highest, this.term) + 1, null);
      },
    );
    campaign.round = round;
    round.send();
    round.agree();
  }

  /** Gives up a campaign that a leader of this term makes needless. */
  defer(leader: string, term: number): void {
    if (term < this.term || leader === this.group.kit.self) return;
    this.enter(term);
    this.followed = leader;
    this.votedIn = term;
  }

  /** Whether it has taken an append of that term, and no part in a later one. */
  follows(term: number): boolean {
    return this.term === term && this.lastAppend.term === term;
  }

  /** Somebody knows a leader of that term. */
  supersede(term: number): void {
    if (term > this.term) this.enter(term);
  }

  oldestMs(): number {
    return this.leader?.oldestMs() ?? this.campaign?.beganMs ?? Infinity;
  }

  tick(nowMs: number): void {
    if (this.leader !== null && this.leader.log.term !== this.term)
      return failInvariant(this.group, `it still leads term ${this.leader.log.term} in term ${this.term}`);
    this.leader?.tick(nowMs);
    if (this.campaign === null) return;
    const { untilMs, round, keepTerm } = this.campaign;
    if (nowMs >= untilMs) this.enter(this.term);
    else if (round === null) keepTerm?.();
    else round.tick(nowMs);
  }

  /** Steps down, and tells a follower to take over at once (leadership transfer). */
  transfer(): void {
    const { kit, key } = this.group;
    const successor = this.leader?.log.successor ?? null;
    this.enter(this.term);
    if (successor !== null)
      kit.messages.send(successor, { kind: "timeout-now", key, body: { term: this.term } });
  }

  close(): void {
    this.isClosed = true;
    this.enter(this.term);
  }

  /** Becomes a follower. */
  private enter(term: number): void {
    if (term > this.term || this.followed === this.group.kit.self) this.followed = null;
    this.term = Math.max(this.term, term);
    this.leader?.close();
    this.leader = null;
    this.campaign?.round?.close();
    this.campaign = null;
  }

  private nowMs(): number {
    return this.group.kit.clock.now().monoMs;
  }

  private isFit(): boolean {
    return this.nowMs() >= this.abstainsUntilMs;
  }

  /** The next term must be above this, also above records that another policy has written. */
  private highest(): number {
    const { store, state, clock } = this.group.kit;
    const counter = Math.max(store.promisedUpTo(), store.forgotten(), recordsOf(state).counterMax);
    return Math.max(this.term, termOf(counter), termAt(clock.now().wallMs));
  }

  /** Whether another node may hold a lease from this one. @param after a term whose leader has stepped down */
  protected isBound(candidate: string, after: Json = null): boolean {
    const { from, term, atMs } = this.lastAppend;
    const nowMs = this.nowMs();
    return (
      nowMs < this.quietUntilMs || (from !== candidate && term !== after && nowMs < atMs + this.group.leaseMs)
    );
  }

  /** @param known the term of the last leader that the candidate knows */
  private preVote(from: string, known: number): Body {
    const { incarnations, timing } = this.group.kit;
    const { leader, term } = this.owner.view;
    const isThere =
      leader !== null && leader === this.followed && leader !== from && !incarnations.isDown(leader);
    const { pace } = this.group;
    const slowdown = pace.slowdown();
    // The candidate may not know of the large transaction that keeps the leader busy.
    const sinceMs = Math.max(this.lastAppend.atMs, slowdown > 1 ? pace.sinceMs : -Infinity);
    const isRecent =
      this.nowMs() < sinceMs + LOYALTY * timing.retryMs * slowdown && !this.owner.stalls.has(term);
    if (this.leader !== null || (isThere && (term > known || isRecent))) return { leader, term };
    return { ok: !this.isBound(from), highest: this.highest() };
  }

  private vote(from: string, term: number, after: Json | undefined, reply: Reply): void {
    const { kit, commits, pace } = this.group;
    if (term < this.term || this.hasVotedForAnother(from, term) || term <= this.floor)
      return reply({ term: this.term });
    if (this.isBound(from, after)) return;
    // A candidate that cannot hear its votes asks again and again. That must not hold off the next election.
    const isRepeated = term === this.votedIn && this.followed === from;
    this.defer(from, term);
    if (!isRepeated) this.owner.hear();
    this.keepVote(term, () => {
      if (this.isClosed) return;
      const { entry, last } = tailOf(kit);
      const body = { ok: true, commits: commits.all(), isEmpty: kit.state.deref().records.size === 0, last };
      // Inspecting the entry for each retry of the candidate would delay the election further.
      const large = isRepeated ? null : largeEntryOf(kit);
      // The winner may have to repeat the entry, and is silent while it prepares that.
      if (large !== null) pace.begin("leader", large.keys);
      reply(large?.isApplied === true ? { ...body, applied: large.position } : body, entry);
    });
  }

  protected hasVotedForAnother(candidate: string, term: number): boolean {
    const { self } = this.group.kit;
    // Only a candidate counts its own vote, so it may withdraw and vote again. That settles most split votes.
    const withdraws = this.followed === self && this.leader === null && candidate < self;
    return term <= this.votedIn && this.followed !== candidate && !withdraws;
  }

  /** Calls back when a restart can no longer make this node take part in that term, or in an earlier one. */
  protected keepVote(term: number, done: () => void): void {
    this.group.kit.keepPromise(startOf(term), done);
  }

  /** Calls back when the leader's records are durable, or with false if some were rejected. */
  protected keepRecords(records: readonly CacheRecord[], done: (isWhole: boolean) => void): void {
    this.group.kit.keepAll(records, done);
  }

  /** A later leader may have read the store while the records of an append were on their way to the disk. */
  protected mayStillAcknowledge(term: number): boolean {
    return term >= this.term;
  }

  private follow(from: string, term: number, request: PolicyRequest, reply: Reply): void {
    const { kind, key, records } = request;
    const { store, hooks, keepPromise } = this.group.kit;
    if (term < this.term || term <= this.floor) return reply({ term: this.term });
    if (this.owner.stalls.has(term)) return;
    this.defer(from, term);
    this.lastAppend = { from, term, atMs: this.nowMs() };
    this.owner.hear();
    const { growth, kit } = this.group;
    // A read-only leader asks for the next term to be stored: see `full-disks.ts`.
    const next = isObject(request.body) ? request.body["next"] : undefined;
    const acknowledge = (ok: boolean): void => {
      if (this.isClosed || (records !== undefined && growth.refuses(records))) return;
      if (!this.mayStillAcknowledge(term)) return reply({ term: this.term });
      if (records !== undefined) hooks.crashpoint("before-confirm");
      const log = !growth.isImminent();
      const body = store.isFull()
        ? { ok, log, pace: true, isFull: true, isShort: store.isFull(HELD) }
        : { ok, log, pace: true };
      reply(
        isDiskFull(kit) ? { ...body, isDiskFull: true } : body,
        kind === "recover" && next === undefined ? store.get(key) : null,
      );
    };
    if (next === "with-space" && isDiskFull(kit)) return acknowledge(false);
    keepPromise(startOf(next === undefined ? term : term + 1), () => {
      if (records === undefined || this.isClosed || term < this.term || growth.refuses(records))
        acknowledge(true);
      else this.keepRecords(records, acknowledge);
    });
  }

  private begin(): Campaign {
    const { timing, random } = this.group.kit;
    const beganMs = this.nowMs();
    this.enter(this.term);
    this.group.wake();
    return (this.campaign = { beganMs, round: null, untilMs: beganMs + timing.deadlineMs * (1 + random()) });
  }

  /** @param isComplete this node has led the term before, and holds all that is committed */
  private stand(term: number, after: number | null, isComplete = false): void {
    const { group } = this;
    const { self, keepPromise, timing, random, hooks } = group.kit;
    const campaign = this.begin();
    this.sought = Math.max(this.sought, term);
    const askForVotes = (): void => {
      if (this.campaign !== campaign || campaign.round !== null || this.isBound(self, after)) return;
      if (term <= this.term || term <= this.votedIn)
        return failInvariant(
          group,
          `it runs for term ${term}, but is in term ${this.term} and has voted in term ${this.votedIn}`,
        );
      this.term = this.votedIn = term;
      this.followed = self;
      const round: Round = new Round(
        group,
        { kind: "vote", key: group.key, body: { term, after } },
        (_from, { body }) => {
          for (const counter of listOf(body["commits"])) group.commits.note(counter);
          if (this.campaign !== campaign) return;
          if (round.isAgreed) return this.lead(round, isComplete);
          if (!isCount(body["term"])) return;
          hooks.sometimes("outbid");
          campaign.untilMs = Math.min(campaign.untilMs, this.nowMs() + timing.retryMs * random());
        },
      );
      campaign.round = round;
      round.send();
      round.agree();
    };
    // First, so that a node with a broken disk deposes nobody.
    const keepTerm = (): void => keepPromise(startOf(term), askForVotes);
    campaign.keepTerm = keepTerm;
    keepTerm();
  }

  private lead(election: Round, isComplete: boolean): void {
    const { group, term, parts } = this;
    const { self, hooks, membership } = group.kit;
    if (this.followed !== self || this.votedIn !== term)
      return failInvariant(
        group,
        `it has won term ${term}, but voted for ${this.followed} in term ${this.votedIn}`,
      );
    hooks.elected?.({ group: `${group.name} in epoch ${membership.epoch}`, term });
    election.close();
    this.campaign = null;
    const resign = (why: Resignation): void => {
      if (this.leader === leader) this.resign(leader, why);
    };
    const leader: Leader = new parts.Leader(group, term, election, resign, parts);
    this.leader = leader;
    leader.log.recovery.isComplete ||= isComplete;
    leader.log.recovery.advance(election.answers);
    for (const [node, { body }] of election.answers) {
      if (node === self || isCount(body["last"])) group.withoutLog.delete(node);
      else group.withoutLog.add(node);
    }
    const finished = finishedPosition(group.kit, election.answers);
    if (finished === null) leader.repeat(unfinishedRecords(group.kit, election.answers));
    else leader.adopt(finished);
    leader.log.drain(() => {});
    this.owner.learn(self, term);
  }

  private resign({ log }: Leader, why: Resignation): void {
    if (why === "used-up")
      return this.stand(this.term + 1, this.term, log.recovery.isComplete && log.isStored());
    if (why === "unfit") {
      this.abstainsUntilMs = this.nowMs() + LOYALTY * this.group.kit.timing.retryMs;
      this.transfer();
    } else this.enter(why === "no-quorum" ? this.term : why);
    this.owner.review();
  }
}
