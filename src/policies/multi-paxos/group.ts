/**
 * One group as one node sees it: finds the leader, and gets commands to it and results back. Replicas relay both for a node that
 * cannot reach the leader.
 *
 * An idle group sends nothing and has no timer. The election timeout runs only while a command waits.
 */
import { BriefMap } from "../../base/brief-map.ts";
import { IN_FLIGHT, oldestOf } from "../../base/in-flight.ts";
import type { Json, PolicyRequest } from "../../base/messages.ts";
import { endTooOld, type Operation } from "../../replication/operation.ts";
import { isCount, isObject } from "../../replication/policy-bodies.ts";
import { isLarge, slowdownOf } from "../transaction.ts";
import {
  type Command,
  inBatches,
  isWrite,
  readCommands,
  readResults,
  type Result,
  type Row,
  writeCommand,
  writeResult,
} from "./commands.ts";
import { hasLog } from "./entries.ts";
import type { Job, Leader } from "./leader.ts";
import type { MultiPaxosParts } from "./parts.ts";
import type { Replica, ReplicaOwner, View } from "./replica.ts";
import { type Body, type GroupKit, isDue, isQuorum, isThere } from "./round.ts";
import { Stalls } from "./stalls.ts";
import { isTerm } from "./terms.ts";

/** A command of this node that waits for its result. */
export interface Request {
  readonly id: number;
  readonly operation: Operation;
  readonly done: (result: Result, request: Request) => void;
  command: Command;
  /** See `TtlClock.setBackMs`, as of the command's expiry. */
  readonly setBackMs: number;
  /** The epoch in which it was sent first. */
  epoch: number | undefined;
  /** In how many terms it was sent, and the last of them. */
  terms: number;
  term: number;
  beganMs: number;
  sentMs: number;
}

/** What the groups of a node share. */
export interface Standing {
  readonly parts: MultiPaxosParts;
  readonly isRetired: boolean;
  readonly quietUntilMs: () => number;
}

/** In units of `retryMs`. */
export const ELECTION_TIMEOUT = 3;
const DEMAND = 2.5;
/** Sending a large transaction again is costly, so it waits until shortly before the election timeout. */
const LARGE_RETRY = 2.5;

export class Group implements ReplicaOwner {
  view: View = { leader: null, term: 0 };
  replica: Replica | null = null;
  readonly requests = new BriefMap<number, Request>();
  readonly stalls: Stalls;
  private readonly shared: GroupKit;
  private readonly standing: Standing;
  /** Who has brought the last results: the leader, or a relay. */
  private via: string | null = null;
  private relayedMs = -Infinity;
  private outbox: Row[] = [];
  /** Nodes that wait to hear of the next leader. */
  private readonly askers = new Set<string>();
  private askedUntilMs = -Infinity;
  private soughtMs = -Infinity;
  private silentSinceMs: number | null = null;
  /** A term whose leader has said last that it takes no transactions. */
  private splitTerm = -1;
  /** The same for large transactions. */
  private unpacedTerm = -1;
  private isClosed = false;

  constructor(shared: GroupKit, standing: Standing) {
    this.shared = shared;
    this.standing = standing;
    this.stalls = new Stalls(shared);
  }

  submit(request: Request): void {
    if (request.command.parts !== undefined && !hasLog(this.shared.kit)) {
      // It may have been sent before the members changed.
      request.terms++;
      return request.done({ outcome: "declined", record: null, counter: 0 }, request);
    }
    if (request.terms === 0 && isLarge(request.command.parts?.length ?? 1) && !this.isPaced())
      return request.done({ outcome: "declined", record: null, counter: 0 }, request);
    this.requests.set(request.id, request);
    this.shared.wake();
    this.dispatch(request);
    if (!this.replica?.leader) this.review();
  }

  takesTransactions(): boolean {
    return this.replica?.leader?.log.takesEntries() ?? this.splitTerm !== this.view.term;
  }

  /** As if a command was waiting. */
  demandLeader(): void {
    const { clock, timing } = this.shared.kit;
    this.askedUntilMs = clock.now().monoMs + DEMAND * timing.retryMs;
    this.review();
  }

  /** Sends a command that has no result, once. */
  notify(id: number, command: Command): void {
    this.send({ id, command, done() {} });
  }

  receive(from: string, request: PolicyRequest): void {
    const { kit, commits, pace } = this.shared;
    const { kind, body, records } = request;
    if (!isObject(body) || !isTerm(body["term"])) return;
    const { term } = body;
    if (kind === "commands") return this.takeCommands(from, request, body);
    if (kind === "results") return this.takeResults(from, request, body);
    if (kind === "leader") return this.learn(body["leader"], term);
    if (isCount(body["keys"])) pace.begin("leader", body["keys"]);
    else if (records !== undefined) pace.end("leader");
    const replica = this.voter();
    if (replica === null) kit.hooks.sometimes("no-vote");
    else replica.answer(from, request, term, body);
    if (kind !== "append") return;
    if (replica === null && records !== undefined) kit.keepAll(records, () => {});
    commits.note(body["commit"]);
    this.learn(from, term);
    if (term !== this.view.term) return;
    this.splitTerm = body["log"] === true ? -1 : term;
    this.unpacedTerm = body["pace"] === true ? -1 : term;
  }

  learn(leader: Json | undefined, term: Json | undefined): void {
    if (typeof leader !== "string" || !isTerm(term) || term <= this.view.term) return;
    this.view = { leader, term };
    this.via = leader;
    this.outbox = [];
    this.voter()?.defer(leader, term);
    for (const node of this.askers) this.announceLeader(node);
    this.hear();
    for (const request of this.requests.values()) this.dispatch(request);
  }

  hear(): void {
    this.silentSinceMs = null;
  }

  /** Looks for a leader if one is needed and may be gone. */
  review(): void {
    const { kit, replicas } = this.shared;
    const nowMs = kit.clock.now().monoMs;
    const replica = this.voter();
    if (this.isClosed || replica?.leader || !this.isNeeded(nowMs)) return;
    this.shared.wake();
    this.silentSinceMs ??= nowMs;
    const followed = replica === null ? this.view.leader : replica.followed;
    const isGone = followed === null || kit.incarnations.isDown(followed);
    if (replica !== null) {
      if (
        isGone ||
        this.stalls.has(replica.term) ||
        nowMs - this.silentSinceMs >= ELECTION_TIMEOUT * kit.timing.retryMs * this.shared.pace.slowdown()
      )
        replica.run();
    } else if (isGone && this.requests.size > 0 && nowMs - this.soughtMs >= kit.timing.retryMs) {
      this.soughtMs = nowMs;
      this.forward(replicas.nodes, []);
    }
  }

  /** Returns whether the group is still busy. */
  tick(nowMs: number): boolean {
    const { kit, replicas } = this.shared;
    this.replica?.tick(nowMs);
    const rows: Row[] = [];
    let waitedMs = 0;
    for (const request of this.requests.values()) {
      if (
        !this.mayGoOn(request, nowMs) ||
        this.replica?.leader ||
        !isDue(this.shared, request.beganMs, request.sentMs, nowMs)
      )
        continue;
      const keys = request.command.parts?.length ?? 1;
      if (isLarge(keys) && nowMs - request.sentMs < LARGE_RETRY * kit.timing.retryMs * slowdownOf(keys))
        continue;
      waitedMs = Math.max(waitedMs, nowMs - request.beganMs);
      request.sentMs = nowMs;
      if (this.hasRoute()) rows.push(writeCommand(request.id, this.marked(request)));
    }
    // The direct way may work again.
    if (nowMs - this.relayedMs > kit.timing.repairMs) this.via = this.view.leader;
    if (waitedMs > 0) {
      const isOverdue = this.stalls.isOverdue(waitedMs, this.view.leader);
      if (isOverdue) this.stalls.note(this.view.term);
      this.relayedMs = nowMs;
      this.forward(
        replicas.nodes.filter((node) => node !== kit.self),
        rows,
        isOverdue ? { isOverdue } : {},
      );
    }
    this.review();
    if (this.isNeeded(nowMs) || this.replica?.leader?.isReadOnly === true) return true;
    // Somebody who retries slowly must still reach the election timeout.
    if (nowMs < this.askedUntilMs + kit.timing.retryMsMax) return true;
    this.hear();
    this.askers.clear();
    return this.oldestMs() !== Infinity;
  }

  oldestMs(): number {
    const sinceMs = oldestOf(this.requests.values(), ({ operation }) => operation.startedMonoMs);
    return Math.min(sinceMs, this.replica?.oldestMs() ?? Infinity);
  }

  close(): void {
    this.isClosed = true;
    this.replica?.close();
  }

  private isPaced(): boolean {
    return this.replica?.leader?.log.isPaced() ?? this.unpacedTerm !== this.view.term;
  }

  private isNeeded(nowMs: number): boolean {
    return this.requests.size > 0 || nowMs < this.askedUntilMs;
  }

  private voter(): Replica | null {
    const { kit, key, replicas } = this.shared;
    if (this.standing.isRetired || this.isClosed) return null;
    if (!replicas.nodes.includes(kit.self) || !kit.catchUp.mayVote(key)) return null;
    const { parts } = this.standing;
    return (this.replica ??= new parts.Replica(this.shared, this, this.standing.quietUntilMs(), parts));
  }

  private hasRoute(): boolean {
    const { leader } = this.view;
    return leader === this.shared.kit.self ? Boolean(this.replica?.leader) : leader !== null;
  }

  /** False for a request that must not be sent any more. Ends its operation, unless the deadline is about to. */
  private mayGoOn({ operation, epoch, command }: Request, nowMs: number): boolean {
    const { kit, replicas } = this.shared;
    const isFlushed = epoch !== undefined && isWrite(command) && kit.membership.isFlushed(command.key, epoch);
    if (isFlushed || (!operation.waitsForGone && !isQuorum(replicas, (node) => isThere(kit, node)))) {
      operation.context.timeout(0);
      return false;
    }
    return nowMs <= Math.min(operation.untilMonoMs, this.lastSendMs(operation));
  }

  private lastSendMs({ startedMonoMs }: Operation): number {
    return startedMonoMs + this.shared.kit.timing.graceMs * IN_FLIGHT.operation;
  }

  private dispatch(request: Request): void {
    const { id } = request;
    request.beganMs = request.sentMs = this.shared.kit.clock.now().monoMs;
    if (request.sentMs > this.lastSendMs(request.operation) && request.sentMs < request.operation.untilMonoMs)
      return endTooOld(request.operation);
    if (!this.mayGoOn(request, request.sentMs) || !this.hasRoute()) return;
    const isNew = request.terms === 0;
    const job: Job = { id, command: this.marked(request), done: (result) => this.finish(id, result) };
    if (!isNew || this.replica?.leader?.appendDirectly(job) !== true) this.send(job);
  }

  /** The command of a request that is about to be sent. */
  private marked(request: Request): Command {
    const { membership, ttl } = this.shared.kit;
    this.shared.pace.begin(request.id, request.command.parts?.length ?? 1);
    if (!isWrite(request.command)) return request.command;
    if (request.terms === 1 && request.term !== this.view.term)
      request.command = { ...request.command, firstTerm: request.term };
    const { command } = request;
    if (command.kind !== "expire") request.operation.mayHaveHappened = true;
    request.epoch ??= membership.epoch;
    if (request.term !== this.view.term) request.terms++;
    request.term = this.view.term;
    const backMs =
      command.value === null && command.parts === undefined ? 0 : ttl.setBackMs() - request.setBackMs;
    return backMs === 0 ? command : endingEarlier(command, backMs);
  }

  private send(job: Job): void {
    const leader = this.replica?.leader;
    if (leader) return leader.execute(job);
    if (!this.hasRoute() || this.outbox.push(writeCommand(job.id, job.command)) > 1) return;
    this.shared.kit.timers.soon(() => {
      if (!this.isClosed && this.via !== null && this.outbox.length > 0)
        this.forward([this.via], this.outbox.splice(0));
    });
  }

  private finish(id: number, result: Result): void {
    const request = this.requests.get(id);
    this.requests.delete(id);
    this.shared.pace.end(id);
    request?.done(result, request);
  }

  /** Commands are valid in one term only. Without any, the message asks who leads. */
  private forward(nodes: readonly string[], all: readonly Row[], flags: Body = {}): void {
    const { kit, key } = this.shared;
    const head = {
      term: this.view.term,
      node: kit.self,
      life: kit.rpc.incarnation,
      ...(this.voter()?.follows(this.view.term) === true && { follows: true }),
      ...flags,
    };
    const post = (rows: Json, records: PolicyRequest["records"]): void => {
      for (const node of nodes)
        kit.messages.send(node, { kind: "commands", key, body: { ...head, rows }, records });
    };
    if (all.length === 0) post([], undefined);
    else inBatches(all, post);
  }

  private announceLeader(node: string): void {
    const { kit, key } = this.shared;
    kit.messages.send(node, { kind: "leader", key, body: { ...this.view } });
  }

  private takeCommands(from: string, message: PolicyRequest, body: Body): void {
    const { kit, key } = this.shared;
    const { node, life, term, request = message.request } = body;
    if (typeof node !== "string" || !isCount(life) || !isCount(term) || !isCount(request)) return;
    // What RPC checks of the sender must hold for the origin of a relayed message too.
    kit.incarnations.learn(node, life);
    const ignored = kit.rpc.ignoredOf(node);
    if (
      life < kit.incarnations.latestOf(node) ||
      (ignored?.incarnation === life && request <= ignored.request)
    )
      return;
    // At a leader too: it may step down before it has answered.
    this.askers.add(from);
    this.askedUntilMs = kit.clock.now().monoMs + DEMAND * kit.timing.retryMs;
    const { view } = this;
    const leader = this.replica?.leader;
    if (term < view.term && this.hasRoute()) this.announceLeader(from);
    else if (leader?.log.term === term) this.serve(leader, from, { term, node, life }, body, message);
    else if (
      term === view.term &&
      from === node &&
      from !== kit.self &&
      view.leader !== null &&
      view.leader !== node &&
      this.hasRoute()
    )
      kit.messages.send(view.leader, {
        kind: "commands",
        key,
        body: { ...body, request },
        records: message.records,
      });
    if (term > view.term) this.replica?.supersede(term);
    if (this.replica?.leader) return;
    // The sender may not know of a large transaction that keeps the leader busy.
    if (body["isOverdue"] === true && term === view.term && this.shared.pace.slowdown() === 1)
      this.stalls.note(term);
    this.review();
  }

  private serve(
    leader: Leader,
    from: string,
    head: Body & { node: string },
    { rows: commands, follows }: Body,
    { records = [] }: PolicyRequest,
  ): void {
    const { kit, key, replicas, pace } = this.shared;
    const isConfirmed =
      follows === true && isQuorum(replicas, (node) => node === kit.self || node === head.node);
    const post = (rows: Json, found: PolicyRequest["records"]): void => {
      const body = { ...head, rows };
      if (!this.isClosed) kit.messages.send(from, { kind: "results", key, body, records: found });
    };
    const results: Row[] = [];
    const flush = (): void => inBatches(results.splice(0), post);
    readCommands(head.node, commands, records, (id, command) => {
      const keys = command.parts?.length ?? 1;
      const work = isLarge(keys) ? `${leader.log.term} ${id} ${command.incarnation} ${head.node}` : null;
      // A duplicate would cost as much as the original. If the result gets lost, a later duplicate is executed.
      if (work !== null && pace.isOpen(work)) return;
      if (work !== null) pace.begin(work, keys);
      const done = (result: Result): void => {
        if (work !== null) pace.end(work);
        if (results.push(writeResult(id, result)) === 1) kit.timers.soon(flush);
      };
      leader.execute({ id, command, done, isConfirmed });
    });
  }

  private takeResults(from: string, { key, records = [] }: PolicyRequest, body: Body): void {
    const { self, messages, rpc } = this.shared.kit;
    const { node, life, term, rows } = body;
    if (term === this.view.term) this.hear();
    if (typeof node === "string" && node !== self)
      return messages.send(node, { kind: "results", key, body, records });
    if (life !== rpc.incarnation) return;
    if (from === this.view.leader) this.via = from;
    readResults(rows, records, (id, result) => {
      const request = this.requests.get(id);
      // A write that an earlier leader has refused may have succeeded at a later one.
      if (request === undefined || (result.outcome !== "written" && term !== this.view.term)) return;
      const isDeclined = result.outcome === "holds" && result.differing === undefined;
      if (isDeclined && request.command.parts !== undefined) this.splitTerm = this.view.term;
      if (term === this.view.term && request.sentMs > request.beganMs) this.via = from;
      this.finish(id, result);
    });
  }
}

function endingEarlier(command: Command, backMs: number): Command {
  const { value, expireAtMs, parts } = command;
  if (parts !== undefined) return { ...command, parts: parts.map((part) => endingEarlier(part, backMs)) };
  return value === null ? command : { ...command, expireAtMs: expireAtMs - backMs };
}
