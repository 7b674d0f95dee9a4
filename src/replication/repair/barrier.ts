/**
 * Waits until everything is over that any node had begun before, and makes sure that nothing of it arrives any more. After
 * that no replica can be given anything older than what all of them hold, so what keeps that out may be forgotten at once.
 *
 * Every node reports when its oldest work in flight began (see `InFlight`), and the number of its last
 * request. When all that it had begun at the first report is over, what is left of it are messages on their way: they have
 * numbers up to the one that it reports then. When all is over that it had begun by then, nobody waits for any request up to
 * that number. So all nodes are asked to ignore these, and have confirmed it when the barrier is complete.
 *
 * A node that does not answer holds it up, however long that takes. It is asked ever more rarely. Only nodes outside a sealed
 * `Fence` are left out. Then all others must confirm that they still have the same fence.
 */
import type { PolicyKit } from "../policy-kit.ts";
import { isCount, isObject, replyTo } from "../policy-bodies.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import type { Json, PolicyReply, PolicyRequest, ReplyMessage } from "../../base/messages.ts";
import type { BackgroundKit } from "./background.ts";

/** Up to this request of that incarnation of the node, nobody waits for an answer. */
interface Over {
  readonly node: string;
  readonly incarnation: number;
  readonly request: number;
}

/** What a node has under way. Times are by its own monotonic clock. */
interface Standing {
  readonly nowMs: number;
  /** Null when nothing is under way. */
  readonly sinceMs: number | null;
  readonly lastRequest: number;
}

/** What is known of a node. */
interface Mark {
  readonly incarnation: number;
  /** What is under way from before that is waited for. */
  readonly untilMs: number;
  /** Null while that is for the first time. */
  readonly lastRequest: number | null;
  readonly isOver: boolean;
}

const KIND = "barrier";
/** The key of a request from a barrier that leaves out fenced nodes. */
const FENCED = "fenced";

/** How many unanswered questions to each node may still be answered. */
const ASKED_MAX = 3;

export function isBarrier({ kind }: PolicyRequest): boolean {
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
  /** Monotonic time. */
  readonly beganMs: number;
  private readonly kit: BackgroundKit;
  private readonly seal: string | null;
  private readonly marks = new Map<string, Mark>();
  private readonly confirmed = new Set<string>();
  /** Whom the requests without an answer went to, the oldest first. */
  private readonly asked = new Map<number, string>();
  private askedMs = 0;
  /** Until it asks again. It grows while nothing new is heard. */
  private pauseMs = 0;

  constructor(kit: BackgroundKit) {
    this.kit = kit;
    this.seal = kit.fence?.seal() ?? null;
    this.beganMs = kit.clock.now().monoMs;
    if (kit.fence !== undefined) kit.fence.hasWaitingBarrier = true;
  }

  /** Asks all who are not through, if it is time to do so. */
  ask(): void {
    const { kit } = this;
    const { retryMs, retryMsMax } = kit.timing;
    const { monoMs } = kit.clock.now();
    if (monoMs < this.askedMs + this.pauseMs) return;
    this.askedMs = monoMs;
    this.pauseMs = Math.min(this.pauseMs === 0 ? retryMs : 2 * this.pauseMs, retryMsMax);
    this.forgetFormerIncarnations();
    this.note(kit.self, kit.rpc.incarnation, standingOf(kit));
    const over = this.over();
    if (over !== null) heed(kit, over);
    const body: Json = over?.map(({ node, incarnation, request }) => [node, incarnation, request]) ?? null;
    const { rpc, incarnation } = kit;
    const others = this.others();
    const key = this.seal === null ? "" : FENCED;
    for (const node of others) {
      if (over === null ? this.marks.get(node)?.isOver === true : this.confirmed.has(node)) continue;
      const request = rpc.nextRequest();
      this.asked.set(request, node);
      rpc.expect(request, this);
      rpc.send(
        node,
        rpc.encode({ type: "policy", incarnation, request, kind: KIND, key, record: null, body }),
      );
    }
    for (const request of this.asked.keys()) {
      if (this.asked.size <= ASKED_MAX * others.length) break;
      this.forget(request);
    }
  }

  isComplete(): boolean {
    const { incarnations } = this.kit;
    // A node that has restarted ignores no request yet.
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
    // What it was asked before may be lost, and would tell nothing new.
    for (const [request, node] of this.asked) {
      if (node === from && request <= reply.request) this.forget(request);
    }
    if (reply.body === (this.seal ?? true) && !this.confirmed.has(from)) {
      this.confirmed.add(from);
      this.pauseMs = 0;
    }
    const standing = readStanding(reply.body);
    if (standing !== null) this.note(from, reply.incarnation, standing);
  }

  onReset(): void {
    // It is asked again.
  }

  /** Who has restarted since it confirmed has to be asked anew. */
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

  /** Null while it is not known of every node. */
  private over(): readonly Over[] | null {
    const over: Over[] = [];
    for (const node of [this.kit.self, ...this.others()]) {
      const mark = this.marks.get(node);
      if (mark?.isOver !== true || mark.lastRequest === null) return null;
      over.push({ node, incarnation: mark.incarnation, request: mark.lastRequest });
    }
    return over;
  }

  private note(node: string, incarnation: number, { nowMs, sinceMs, lastRequest }: Standing): void {
    const before = this.marks.get(node);
    const isLater =
      before === undefined ||
      incarnation > before.incarnation ||
      (incarnation === before.incarnation && nowMs >= before.untilMs);
    // What was under way at an earlier moment says nothing about what has begun since.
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

  private mark(node: string, mark: Mark): void {
    this.marks.set(node, mark);
    this.pauseMs = 0;
  }
}

/** Null while this node catches up: it is given what it lacks, and that may be old. */
export function answerBarrier(kit: PolicyKit, request: PolicyRequest): PolicyReply | null {
  if (!kit.catchUp.isDone()) return null;
  if (request.body === null) return replyTo(kit, request, { ...standingOf(kit) });
  const over = readOver(request.body);
  if (over === null) return null;
  heed(kit, over);
  return replyTo(kit, request, request.key === FENCED ? (kit.fence?.seal() ?? false) : true);
}

function heed({ rpc }: PolicyKit, over: readonly Over[]): void {
  for (const { node, incarnation, request } of over) rpc.ignoreUpTo(node, incarnation, request);
}

function standingOf({ clock, rpc, underWay, fence, hints }: PolicyKit): Standing {
  // Hints for a fenced node would hold up the barrier. Repair brings it those records.
  if (fence !== undefined && fence.seal() !== null) hints.keepFor((node) => !fence.excludes(node));
  const sinceMs = underWay.oldestMs();
  return {
    nowMs: clock.now().monoMs,
    sinceMs: sinceMs === Number.POSITIVE_INFINITY ? null : sinceMs,
    lastRequest: rpc.nextRequest(),
  };
}

function readStanding(body: Json): Standing | null {
  if (!isObject(body)) return null;
  const { nowMs, sinceMs, lastRequest } = body;
  const isTime = typeof nowMs === "number" && (typeof sinceMs === "number" || sinceMs === null);
  return isTime && isCount(lastRequest) ? { nowMs, sinceMs, lastRequest } : null;
}

export function readOver(body: Json): readonly Over[] | null {
  if (!Array.isArray(body)) return null;
  const over: Over[] = [];
  for (const entry of body as readonly Json[]) {
    const [node, incarnation, request] = Array.isArray(entry) ? (entry as readonly Json[]) : [];
    if (typeof node !== "string" || !isCount(incarnation) || !isCount(request)) return null;
    over.push({ node, incarnation, request });
  }
  return over;
}
