/**
 * A cluster-wide barrier: waits until all work that any node had begun is finished, and ensures that none of
 * its messages can still take effect. After that, no replica can receive a record older than one that all
 * hold, so tombstones may be dropped at once.
 *
 * Each node reports when its oldest work in flight began (see `InFlight`), and its last request number. Once
 * the work from its first report has finished, only messages remain, numbered up to its request number at
 * that time. Once the work begun by then has finished too, no one waits for those requests. All nodes are
 * then told to ignore them, and must confirm that.
 *
 * A silent node blocks the barrier indefinitely, and is retried with backoff. Only nodes outside a sealed
 * `Fence` are left out. In that case all others must confirm that they still have the same fence.
 */
import type { PolicyKit } from "../policy-kit.ts";
import { isCount, isObject, policyRequest, replyTo } from "../policy-bodies.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import type { Json, PolicyReply, PolicyRequest, ReplyMessage } from "../../base/messages.ts";
import type { BackgroundKit } from "./background.ts";

/** Marks the requests of one node's incarnation, up to this number, as finished. */
interface FinishedRequests {
  readonly node: string;
  readonly incarnation: number;
  readonly request: number;
}

/** A node's report of its work in flight. Times are on that node's monotonic clock. */
interface WorkReport {
  readonly nowMs: number;
  /** When the node's oldest work in flight began, or null if it is idle. */
  readonly sinceMs: number | null;
  readonly lastRequest: number;
}

interface NodeProgress {
  readonly incarnation: number;
  /** The barrier waits for the node's work that began before this time. */
  readonly untilMs: number;
  /**
   * The number of the last request that the node had sent by the time its earlier work finished, or null
   * until then. All nodes will ignore its requests up to this number.
   */
  readonly lastRequest: number | null;
  readonly isOver: boolean;
}

const KIND = "barrier";
/**
 * The value of a barrier request's `key` field when the barrier skips absent nodes that have been fenced off.
 */
const FENCED = "fenced";

/** The number of unanswered requests per node whose responses are still accepted. */
const ASKED_MAX = 3;

export function isBarrier({ kind }: { kind: string }): boolean {
  return kind === KIND;
}

/** The other nodes that may have work in flight: all but non-members that are down. */
export function barrierNodesOf({
  state,
  incarnations,
  membership: { others },
}: PolicyKit): readonly string[] {
  const known = [...state.deref().nodes.keys()].filter((peer) => !others.includes(peer));
  return [...others, ...known.filter((peer) => !incarnations.isDown(peer))];
}

export class Barrier implements PendingCall {
  readonly beganMs: number;
  private readonly kit: BackgroundKit;
  private readonly seal: string | null;
  private readonly marks = new Map<string, NodeProgress>();
  private readonly confirmed = new Set<string>();
  /** The target of each unanswered request, oldest first. */
  private readonly asked = new Map<number, string>();
  private askedMs = 0;
  /** The delay until the next retry. It grows while there is no progress. */
  private pauseMs = 0;

  constructor(kit: BackgroundKit) {
    this.kit = kit;
    this.seal = kit.fence?.seal() ?? null;
    this.beganMs = kit.clock.now().monoMs;
    if (kit.fence !== undefined) kit.fence.hasWaitingBarrier = true;
  }

  /** Sends a request to every node that has not passed the current phase, if the retry delay has elapsed. */
  ask(): void {
    const { kit } = this;
    const { retryMs, retryMsMax } = kit.timing;
    const { monoMs } = kit.clock.now();
    if (monoMs < this.askedMs + this.pauseMs) return;
    this.askedMs = monoMs;
    this.pauseMs = Math.min(this.pauseMs === 0 ? retryMs : 2 * this.pauseMs, retryMsMax);
    this.forgetFormerIncarnations();
    this.note(kit.self, kit.rpc.incarnation, workReportOf(kit));
    const over = this.over();
    if (over !== null) ignoreFinished(kit, over);
    const body: Json = over?.map(({ node, incarnation, request }) => [node, incarnation, request]) ?? null;
    const { rpc } = kit;
    const others = this.others();
    const key = this.seal === null ? "" : FENCED;
    for (const node of others) {
      if (over === null ? this.marks.get(node)?.isOver === true : this.confirmed.has(node)) continue;
      const message = policyRequest(kit, KIND, key, null, body);
      this.asked.set(message.request, node);
      rpc.expect(message.request, this);
      rpc.send(node, rpc.encode(message));
    }
    for (const request of this.asked.keys()) {
      if (this.asked.size <= ASKED_MAX * others.length) break;
      this.forget(request);
    }
  }

  isComplete(): boolean {
    const { incarnations } = this.kit;
    // A node's confirmation counts only if it came from the node's latest incarnation, because a restarted
    // node forgets which requests it agreed to ignore.
    return (
      this.over() !== null &&
      this.others().every(
        (node) =>
          this.confirmed.has(node) && this.marks.get(node)?.incarnation === incarnations.latestOf(node),
      )
    );
  }

  end(): void {
    if (this.kit.fence !== undefined) this.kit.fence.hasWaitingBarrier = false;
    for (const request of this.asked.keys()) this.forget(request);
  }

  onReply(from: string, reply: ReplyMessage): void {
    if (reply.type !== "policy-reply") return;
    // Stop waiting for this request and for earlier ones to the same node. They may have been lost, and their
    // responses would be older than this one.
    for (const [request, node] of this.asked) {
      if (node === from && request <= reply.request) this.forget(request);
    }
    if (reply.body === (this.seal ?? true) && !this.confirmed.has(from)) {
      this.confirmed.add(from);
      this.pauseMs = 0;
    }
    const report = readWorkReport(reply.body);
    if (report !== null) this.note(from, reply.incarnation, report);
  }

  onReset(): void {
    // A broken connection needs no handling here, because the next call of `ask` retries the peer.
  }

  /** Discards the progress of nodes that have restarted, so that they go through the barrier again. */
  private forgetFormerIncarnations(): void {
    for (const [node, { incarnation }] of this.marks) {
      if (incarnation >= this.kit.incarnations.latestOf(node)) continue;
      this.marks.delete(node);
      this.confirmed.delete(node);
    }
  }

  private forget(request: number): void {
    this.asked.delete(request);
    this.kit.rpc.forget(request);
  }

  private others(): readonly string[] {
    return barrierNodesOf(this.kit).filter((peer) => this.kit.fence?.excludes(peer) !== true);
  }

  /**
   * Returns the number of the last finished request of each node, or null while some node still has work in
   * flight that the barrier must wait for.
   */
  private over(): readonly FinishedRequests[] | null {
    const over: FinishedRequests[] = [];
    for (const node of [this.kit.self, ...this.others()]) {
      const mark = this.marks.get(node);
      if (mark?.isOver !== true || mark.lastRequest === null) return null;
      over.push({ node, incarnation: mark.incarnation, request: mark.lastRequest });
    }
    return over;
  }

  private note(node: string, incarnation: number, { nowMs, sinceMs, lastRequest }: WorkReport): void {
    const before = this.marks.get(node);
    const isLater =
      before === undefined ||
      incarnation > before.incarnation ||
      (incarnation === before.incarnation && nowMs >= before.untilMs);
    // Ignore an outdated report, which says nothing about work begun since.
    if (!isLater) return;
    if (before?.incarnation !== incarnation) {
      this.confirmed.delete(node);
      const isIdle = sinceMs === null;
      this.mark(node, {
        incarnation,
        untilMs: nowMs,
        lastRequest: isIdle ? lastRequest : null,
        isOver: isIdle,
      });
    } else if (!before.isOver && (sinceMs === null || sinceMs > before.untilMs)) {
      const isOver = before.lastRequest !== null || sinceMs === null;
      this.mark(node, {
        incarnation,
        untilMs: nowMs,
        lastRequest: before.lastRequest ?? lastRequest,
        isOver,
      });
    }
  }

  private mark(node: string, mark: NodeProgress): void {
    this.marks.set(node, mark);
    this.pauseMs = 0;
  }
}

/**
 * Responds to a barrier request. Returns null while this node catches up, because it may still receive old
 * records.
 */
export function answerBarrier(kit: PolicyKit, request: PolicyRequest): PolicyReply | null {
  if (!kit.catchUp.isDone()) return null;
  if (request.body === null) return replyTo(kit, request, { ...workReportOf(kit) });
  const over = readOver(request.body);
  if (over === null) return null;
  ignoreFinished(kit, over);
  return replyTo(kit, request, request.key === FENCED ? (kit.fence?.seal() ?? false) : true);
}

function ignoreFinished({ rpc }: PolicyKit, over: readonly FinishedRequests[]): void {
  for (const { node, incarnation, request } of over) rpc.ignoreUpTo(node, incarnation, request);
}

function workReportOf({ clock, rpc, underWay, fence, hints }: PolicyKit): WorkReport {
  // Drop the writes that are queued for delivery to fenced-off nodes (hints), because the barrier would wait
  // for them. Background repair sends those nodes the records later.
  if (fence !== undefined && fence.seal() !== null) hints.keepFor((node) => !fence.excludes(node));
  const sinceMs = underWay.oldestMs();
  return {
    nowMs: clock.now().monoMs,
    sinceMs: sinceMs === Number.POSITIVE_INFINITY ? null : sinceMs,
    lastRequest: rpc.nextRequest(),
  };
}

function readWorkReport(body: Json): WorkReport | null {
  if (!isObject(body)) return null;
  const { nowMs, sinceMs, lastRequest } = body;
  const isTime = typeof nowMs === "number" && (typeof sinceMs === "number" || sinceMs === null);
  return isTime && isCount(lastRequest) ? { nowMs, sinceMs, lastRequest } : null;
}

export function readOver(body: Json): readonly FinishedRequests[] | null {
  if (!Array.isArray(body)) return null;
  const over: FinishedRequests[] = [];
  for (const entry of body as readonly Json[]) {
    const [node, incarnation, request] = Array.isArray(entry) ? (entry as readonly Json[]) : [];
    if (typeof node !== "string" || !isCount(incarnation) || !isCount(request)) return null;
    over.push({ node, incarnation, request });
  }
  return over;
}
