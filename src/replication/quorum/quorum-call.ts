import type { RunContext } from "@phyxius/effect";
import type { ReplicaAnswer, ReplicaAnswers } from "../../base/errors.ts";
import type { FailStop } from "../../base/fail-stop.ts";
import type { Incarnations } from "../membership/incarnations.ts";
import type { Membership } from "../membership/membership.ts";
import type { Owners } from "../../base/configuration.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import { Sending, type SendingHost } from "./sending.ts";
import { canHaveQuorum, hasQuorum, isBlocked, leastOf, verdictOf } from "./tally.ts";
import { formatVersion } from "../../base/version.ts";
import type { DataRequest, MembershipRequest, PolicyReply, ReplyMessage } from "../../base/messages.ts";

/** After this many responses from ended incarnations, a request is resent only by the retry timer. */
const OUTDATED_MAX = 8;

/** The dependencies that all quorum calls of a node share. */
export interface QuorumCallHost extends SendingHost {
  readonly incarnations: Incarnations;
  readonly failStop: FailStop;
  readonly membership: Membership;
  /** Returns this node's own response without sending a message, or null while it may not vote. */
  readonly answerLocally: (request: QuorumRequest) => ReplyMessage | null;
}

export type QuorumRequest = DataRequest | MembershipRequest;

/** Responses from an earlier call that still count, and the epoch in which they were given. */
export interface Granted {
  readonly epoch: number;
  /** The responses, indexed like the call's targets. */
  readonly replies: readonly (ReplyMessage | null)[];
}

export interface QuorumCallOptions {
  /** The replicas to ask, which may include this node. Default: the key's current replicas. */
  readonly targets?: readonly string[] | undefined;
  /**
   * Further replicas to which the targets forward the request. All of them are needed, so errors name them
   * too.
   */
  readonly passesThrough?: readonly string[] | undefined;
  /** How many must answer. During a change of members, each of the two groups of replicas needs this many. */
  readonly needed: number;
  readonly request: QuorumRequest;
  /** Responses that count from the start, taken from an earlier quorum call for the same key. */
  readonly granted?: Granted | undefined;
  /**
   * If true, the call accepts responses after it completes, until it is abandoned or another listener takes
   * over.
   */
  readonly lingers?: boolean;
  /** True if the request does not depend on anything that was read, and so may be resent after a flush. */
  readonly outlivesFlush?: boolean;
  /** Identifies the responses that are rejections. By default, these are failed stores and denied votes. */
  readonly refuses?: ((reply: ReplyMessage) => boolean) | undefined;
  /** Summarizes a response to one of the policy's own requests, for error details. */
  readonly says?: ((reply: PolicyReply) => ReplicaAnswer["said"]) | undefined;
}

/**
 * Supplies details for timeout errors in calls where a healthy replica may stay silent, either because it
 * need not respond or because it is waiting for other nodes.
 */
export interface Diagnosis {
  /** Called when the request is resent. */
  onResend?(): void;
  /** Whether a replica without a reply responds at all; null if that is not known. */
  responds(node: string): boolean | null;
  /**
   * Text for a timeout error. It explains what the call may be waiting for when all replicas are responsive.
   */
  readonly hint?: string;
}

/**
 * - `complete`: enough replicas responded.
 * - `refused`: so many replicas rejected the request that the call can never complete.
 * - `superseded`: the request concerned a configuration that is no longer current.
 */
export type QuorumCallEnd = "complete" | "refused" | "superseded";

const NONE: readonly string[] = [];

/**
 * Sends a request to several replicas and waits until enough of them have answered. There is one promise for
 * all messages. `resend` repeats the request to those that have not answered. The call never gives up by
 * itself.
 *
 * If this node moves on to another configuration, the call starts again there with the new replicas of the
 * key, and earlier answers no longer count.
 *
 * An answer counts only while no newer incarnation of the replica is known. This example shows why (N = 3: r,
 * a, b):
 *
 *     coordinator          r                    a                    b
 *     store W  ----------> keeps W, confirms
 *                          crashes, comes back
 *                          empty, catches up
 *                          from a and b,        (has not seen W)     (has not seen W)
 *                          votes again
 *     store W  (delayed) ------------------------------------------> keeps W, confirms
 *
 * Two of three replicas confirmed W, but only b stores it, so a read of r and a would miss it. The second
 * incarnation of r had asked b before b stored W. So the confirmation of b mentions that incarnation, the
 * earlier confirmation of r no longer counts, and W is sent to r again. (Michael, Ports, Sharma and Szekeres,
 * "Recovering Shared Objects Without Stable Storage", DISC 2017: crash-consistent quorums.)
 */
export class QuorumCall implements PendingCall {
  targets: readonly string[];
  needed: number;
  request: QuorumRequest;
  /** The membership epoch in which the request is sent. */
  epoch: number;
  /**
   * The answer of each target, by its index in `targets`. Null if the target has not answered, or its answer
   * no longer counts.
   */
  replies: (ReplyMessage | null)[];
  readonly ended: Promise<QuorumCallEnd>;
  private readonly host: QuorumCallHost;
  /** Groups of indexes into `targets`. Each group needs its own quorum. */
  groups: Owners["groups"];
  private readonly hasOwnTargets: boolean;
  /** True if enough replicas have answered. */
  isComplete = false;
  /**
   * Whether silent replicas have had time to respond. False once the call has ended, or if it began just
   * before the deadline.
   */
  hasWaited = true;
  diagnosis: Diagnosis | null = null;
  /** True if a flush has ended the call. */
  isFlushed = false;
  /** Called when the connection to a peer breaks while answers are missing. */
  whenReset: ((peer: string) => void) | null = null;
  /** Called when the call restarts in another configuration. */
  whenMoved: (() => void) | null = null;
  /** If a flush deletes the key, the call does not start again, and the operation with this context ends. */
  endsWithFlush: RunContext | null = null;
  private readonly passesThrough: readonly string[];
  private readonly lingers: boolean;
  private readonly refuses: (reply: ReplyMessage) => boolean;
  private readonly says: QuorumCallOptions["says"];
  /** Whether the RPC layer delivers the request's responses to this call. */
  private isListening = false;
  /** The number of responses from ended incarnations since the last resend. */
  private outdatedAnswers = 0;
  private sending: Sending;
  private resolve: ((end: QuorumCallEnd) => void) | null = null;
  private readonly isSilent = (place: number): boolean => this.replies[place] === null;

  constructor(host: QuorumCallHost, options: QuorumCallOptions) {
    const { membership } = host;
    const { targets, request, granted } = options;
    const replicas = targets === undefined ? membership.quorumsOf(keyOf(request)) : allOf(targets);
    this.host = host;
    this.targets = replicas.nodes;
    this.groups = replicas.groups;
    this.hasOwnTargets = targets !== undefined;
    this.needed = options.needed;
    this.request = request;
    this.passesThrough = options.passesThrough ?? NONE;
    this.lingers = options.lingers === true;
    this.refuses = options.refuses ?? isRefusal;
    this.says = options.says;
    this.epoch = membership.epoch;
    this.sending = new Sending(host, request, this.targets);
    this.replies =
      granted !== undefined && granted.epoch === this.epoch ? [...granted.replies] : noReplies(this.targets);
    this.ended = new Promise((resolve) => {
      this.resolve = resolve;
    });
  }

  /** Handles the request locally first. If that is not a quorum, sends it to the other replicas. */
  start(): void {
    const { hooks } = this.host;
    if (!hooks.maybe("skip-own-vote")) this.askSelf();
    this.dropOutdated();
    this.settle();
    // If this node's own copy was enough to complete the write, the write must still be sent to the other
    // replicas.
    const mustSpread =
      this.isComplete && this.lingers && this.request.type === "store" && this.replies.includes(null);
    if (this.resolve === null && !mustSpread) return;
    this.host.rpc.expect(this.request.request, this);
    this.isListening = true;
    const { request, groups } = this;
    const { hedging } = this.host;
    const isSpared = request.type === "read" && request.wants === "record" && groups.length === 1;
    if (hedging !== null && isSpared) {
      const missing = this.needed - this.replies.filter((reply) => reply !== null).length;
      this.sending.toNearest(missing, this.isSilent, hedging);
    } else this.sendToSilent();
    if (hooks.maybe("send-twice")) for (const target of this.unanswered()) this.sending.to(target);
  }

  /** Repeats the request to replicas that have not answered. Late and repeated answers do no harm. */
  resend(): void {
    if (this.resolve === null) return;
    this.host.hooks.sometimes("asked-again");
    this.hasWaited = true;
    this.diagnosis?.onResend?.();
    this.outdatedAnswers = 0;
    this.askSelf();
    this.dropOutdated();
    this.settle();
    if (this.resolve !== null) this.sendToSilent();
  }

  /** Stops listening, after which `ended` never resolves. Safe to call at any time. */
  abandon(): void {
    this.resolve = null;
    this.sending.cancel();
    if (this.isListening) this.host.rpc.forget(this.request.request);
    this.isListening = false;
  }

  /** Ends the operation as if its deadline had passed, because a flush has deleted its key. */
  endByFlush(context: RunContext): void {
    this.isFlushed = true;
    this.abandon();
    context.timeout(0);
  }

  /** Stops listening for responses, so that another listener can take the remaining ones. */
  leave(): void {
    this.isListening = false;
  }

  /** True if the call no longer waits for responses. */
  get isOver(): boolean {
    return this.resolve === null;
  }

  /**
   * Returns the peers that were sent the request and have not responded. If this node's own response
   * completed a write before anything was sent, it returns all other replicas, because they lack the record.
   */
  unanswered(): string[] {
    if (!this.sending.hasBegun && this.request.type === "read") return [];
    return this.targets.filter(
      (target, place) => this.isSilent(place) && target !== this.host.self && !this.sending.spares(place),
    );
  }

  answers(): ReplicaAnswers {
    const { passesThrough, request, says } = this;
    const targets = [...this.targets, ...passesThrough];
    const replies = [...this.replies, ...passesThrough.map(() => null)];
    const needed = this.needed + passesThrough.length;
    const wantsRecord = request.type === "read" && request.wants === "record";
    const saidIn = (reply: ReplyMessage | null | undefined): ReplicaAnswer["said"] =>
      reply?.type === "policy-reply" ? (says?.(reply) ?? null) : saidBy(reply, wantsRecord);
    const responds = targets.map((node, place) => {
      if (replies[place] !== null) return true;
      return this.diagnosis === null ? false : this.diagnosis.responds(node);
    });
    return {
      replicas: targets
        .map((node, place) => ({ node, said: saidIn(replies[place]) }))
        .filter((_, place) => responds[place] !== null),
      answered: targets.filter((_, place) => responds[place] === true),
      silent: targets.filter((_, place) => responds[place] === false),
      needed,
    };
  }

  /**
   * Like `answers`, but for a timeout error: a replica counts as silent only if it is down, or has had time
   * to respond.
   */
  awaitedAnswers(): ReplicaAnswers {
    const answers = this.answers();
    const isToBlame = (node: string): boolean =>
      this.diagnosis !== null ||
      this.host.incarnations.isDown(node) ||
      (this.hasWaited && !this.sending.spares(this.targets.indexOf(node)));
    const silent = answers.silent.filter(isToBlame);
    const replicas = answers.replicas.filter(
      ({ node }) => silent.includes(node) || answers.answered.includes(node),
    );
    return { ...answers, replicas, silent };
  }

  /** Returns the responses that meet the condition, for reuse in another quorum call for the same key. */
  grant(counts: (reply: ReplyMessage) => boolean): Granted {
    const replies = this.replies.map((reply) => (reply !== null && counts(reply) ? reply : null));
    return { epoch: this.epoch, replies };
  }

  /**
   * Takes the minimum of `numberOf` over each group's responses, and returns the largest of those minimums.
   */
  leastOf(numberOf: (reply: ReplyMessage) => number): number {
    return leastOf(this, numberOf);
  }

  /** Whether so many responses meet `isUseless` that the rest of some group cannot form a quorum. */
  isBlockedBy(isUseless: (reply: ReplyMessage) => boolean): boolean {
    return isBlocked(this, isUseless);
  }

  /** Called when this node has moved on to another configuration. */
  onMove(): void {
    if (this.resolve === null) return;
    const { host, request } = this;
    if (isAboutMembers(request)) {
      this.end("superseded");
      return;
    }
    if (this.endsWithFlush !== null && host.membership.isFlushed(keyOf(request), this.epoch)) {
      this.endByFlush(this.endsWithFlush);
      return;
    }
    host.hooks.sometimes("moved-on");
    host.rpc.forget(request.request);
    this.isListening = false;
    this.request = { ...request, request: host.rpc.nextRequest() };
    this.sending.cancel();
    this.epoch = host.membership.epoch;
    if (!this.hasOwnTargets) {
      const { nodes, groups } = host.membership.quorumsOf(keyOf(request));
      this.targets = nodes;
      this.groups = groups;
    }
    this.sending = new Sending(host, this.request, this.targets);
    this.replies = noReplies(this.targets);
    this.askSelf();
    this.settle();
    if (this.resolve === null) return;
    host.rpc.expect(this.request.request, this);
    this.isListening = true;
    this.sendToSilent();
    this.whenMoved?.();
  }

  onReply(from: string, reply: ReplyMessage): void {
    // The peer rejected an outdated epoch. This node has already learned the new configuration from the
    // reply.
    if (reply.type === "configuration" && !isAboutMembers(this.request)) return;
    const place = this.targets.indexOf(from);
    if (place < 0 || this.replies[place] !== null) return;
    this.replies[place] = reply;
    this.sending.noteAnswer(place);
    if (this.isOver) return;
    const outdated = this.dropOutdated();
    this.settle();
    if (this.resolve !== null) for (const target of outdated) this.sending.to(target);
  }

  onOutdated(from: string): void {
    if (this.replies[this.targets.indexOf(from)] !== null) return;
    this.host.hooks.sometimes("outdated-answer");
    // Limit immediate retries, because a node that was declared dead keeps responding from its old
    // incarnation until it finds out.
    if (++this.outdatedAnswers <= OUTDATED_MAX) this.sending.to(from);
  }

  onReset(peer: string): void {
    // Do not fail the call: the peer may restart within the deadline, and a resend will then reach it.
    // Meanwhile, send the request to the replicas that were held in reserve.
    if (this.sending.isSparing && this.unanswered().includes(peer)) this.sending.toSpared(this.isSilent);
    if (!this.isOver) this.whenReset?.(peer);
  }

  /** Whether enough replicas have answered or may still do so. */
  canComplete(mayAnswer: (target: string) => boolean): boolean {
    return (
      this.passesThrough.every(mayAnswer) &&
      canHaveQuorum(this, (place) => mayAnswer(this.targets[place] as string))
    );
  }

  private askSelf(): void {
    const place = this.targets.indexOf(this.host.self);
    const { replies } = this;
    if (place < 0 || replies[place] !== null) return;
    // A node with a write-ahead log returns null and responds through `onReply`, which may happen before this
    // call returns.
    const reply = this.host.answerLocally(this.request);
    if (reply !== null) replies[place] = reply;
  }

  /** Ends the call if the responses so far decide it. */
  private settle(): void {
    const verdict = verdictOf(this, this.refuses);
    if (verdict !== null) this.end(verdict);
  }

  /** Drops answers from incarnations that are known to be over. Returns the nodes that gave them. */
  private dropOutdated(): readonly string[] {
    const { incarnations } = this.host;
    if (incarnations.restarted.length === 0) return NONE;
    const outdated: string[] = [];
    for (let place = 0; place < this.targets.length; place++) {
      const reply = this.replies[place] ?? null;
      const target = this.targets[place] as string;
      if (reply === null || reply.incarnation >= incarnations.latestOf(target)) continue;
      this.replies[place] = null;
      this.host.hooks.sometimes("outdated-quorum");
      outdated.push(target);
    }
    return outdated;
  }

  private end(end: QuorumCallEnd): void {
    const { resolve } = this;
    if (end === "complete" && !this.host.failStop.holds(this.isQuorum(), () => this.sayAnswers())) return;
    this.isComplete = end === "complete";
    this.hasWaited = false;
    if (this.isComplete && this.request.type === "store") {
      this.host.hooks.witness?.confirmed(this.request.record);
    }
    if (this.isComplete && this.lingers) {
      this.resolve = null;
      this.sending.cancel();
    } else this.abandon();
    resolve?.(end);
  }

  /** Whether enough replicas of every group have acknowledged, each in its latest known incarnation. */
  private isQuorum(): boolean {
    const { incarnations } = this.host;
    const isLatest = ({ incarnation }: ReplyMessage, place: number): boolean =>
      incarnation >= incarnations.latestOf(this.targets[place] as string);
    return hasQuorum(this, (reply, place) => !this.refuses(reply) && isLatest(reply, place));
  }

  private sayAnswers(): string {
    const { incarnations } = this.host;
    const answers = this.targets.map((target, place) => {
      const reply = this.replies[place];
      if (reply === null || reply === undefined) return `${target} nothing`;
      return `${target} ${reply.type} in life ${reply.incarnation} of ${incarnations.latestOf(target)}`;
    });
    return `a ${this.request.type} that needs ${this.needed} answers ended with these: ${answers.join(", ")}`;
  }

  private sendToSilent(): void {
    for (let place = 0; place < this.targets.length; place++) {
      if (this.isSilent(place)) this.sending.to(this.targets[place] as string);
    }
  }
}

/**
 * Avoids `map`, whose optimized form returns a different V8 elements kind and so deoptimizes all code that
 * reads the array.
 */
function noReplies({ length }: readonly string[]): (ReplyMessage | null)[] {
  const replies: (ReplyMessage | null)[] = [];
  while (replies.length < length) replies.push(null);
  return replies;
}

function isAboutMembers({ type }: QuorumRequest): boolean {
  return type === "inform" || type === "vote" || type === "take-over";
}

function isRefusal(reply: ReplyMessage): boolean {
  return (
    (reply.type === "store-reply" && !reply.isStored) || (reply.type === "vote-reply" && !reply.isGranted)
  );
}

function allOf(nodes: readonly string[]): Owners {
  return { nodes, groups: [nodes.map((_, place) => place)] };
}

function keyOf(request: QuorumRequest): string {
  if (request.type === "store") return request.record.key;
  if (request.type === "read" || request.type === "erase" || request.type === "policy") return request.key;
  throw new RangeError(`a quorum call of type "${request.type}" is about no key: it needs targets`);
}

function saidBy(reply: ReplyMessage | null | undefined, wantsRecord: boolean): ReplicaAnswer["said"] {
  if (reply?.type === "store-reply") {
    if (reply.isStored) return "stored";
    return reply.isAhead === true ? "ahead" : "full";
  }
  if (reply?.type !== "read-reply") return null;
  const version = wantsRecord ? (reply.record?.version ?? null) : reply.version;
  return { version: version === null ? null : formatVersion(version) };
}
