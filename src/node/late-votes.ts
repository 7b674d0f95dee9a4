import { type Hooks, sizeOf } from "../base/hooks.ts";
import { isQuestion, type ReplyMessage, type RequestMessage } from "../base/messages.ts";
import type { RequestDispatcher } from "./dispatch.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

export interface LateVotes {
  readonly answer: RequestDispatcher;
  /** Responds to the deferred requests that this node may now vote on. */
  readonly settle: () => void;
}

export interface LateVotesOptions extends Pick<
  PolicyKit,
  "clock" | "membership" | "incarnations" | "catchUp" | "reply"
> {
  readonly answer: RequestDispatcher;
  /** Whether the node does not yet know if it has lost data in a restart. */
  readonly isOpen: boolean;
  /** How long a deferred request is kept. By then its sender has retried it. */
  readonly patienceMs: number;
  /** Called when a request is deferred because this node may not vote yet. */
  readonly onAwaited: () => void;
  readonly hooks: Pick<Hooks, "sizes" | "holds">;
}

/**
 * Defers the requests that arrive while this node may not vote yet, and handles them as soon as it may. When
 * a cluster starts, that is only a moment later, and senders should not have to wait for their next retry.
 */
export function createLateVotes(options: LateVotesOptions): LateVotes {
  const { clock, membership, incarnations, catchUp, answer, patienceMs, reply, onAwaited } = options;
  /** The maximum number of deferred requests. Further ones are dropped, and their senders retry. */
  const waitingMax = sizeOf(options.hooks, "requestsWaiting");
  let waiting: {
    readonly from: string;
    readonly request: RequestMessage;
    readonly epoch: number;
    readonly untilMs: number;
  }[] = [];

  options.hooks.holds?.("requests that could have been answered", () =>
    catchUp.isDone() ? waiting.length : 0,
  );

  const openUntilMs = options.isOpen ? clock.now().monoMs + patienceMs : Number.NEGATIVE_INFINITY;

  function wait(from: string, request: RequestMessage): ReplyMessage | null {
    // Senders never retry a message of `cache.ask`. So if the queue is full, handle such a message at once
    // instead of dropping it.
    const isOnce = request.type === "policy" && isQuestion(request);
    if (isOnce && waiting.length >= waitingMax) return answer(from, request);
    const untilMs = clock.now().monoMs + patienceMs;
    if (waiting.length < waitingMax) waiting.push({ from, request, epoch: membership.epoch, untilMs });
    onAwaited();
    return null;
  }

  function answerOrWait(from: string, request: RequestMessage): ReplyMessage | null {
    if (catchUp.isDone()) return answer(from, request);
    // A policy's own protocol depends on whether the node has lost data, so its messages wait briefly until
    // that is known.
    if (request.type === "policy" && clock.now().monoMs < openUntilMs) return wait(from, request);
    const now = answer(from, request);
    if (now !== null || (request.type !== "read" && request.type !== "store")) return now;
    const isMute = !catchUp.mayVote(request.type === "read" ? request.key : request.record.key);
    return isMute ? wait(from, request) : null;
  }

  return {
    answer: answerOrWait,
    settle() {
      const before = waiting;
      waiting = [];
      const { monoMs } = clock.now();
      for (const asked of before) {
        const { from, request, epoch, untilMs } = asked;
        const isVoid = monoMs > untilMs || epoch !== membership.epoch;
        if (isVoid || request.incarnation < incarnations.latestOf(from)) continue;
        const late = request.type === "policy" && !catchUp.isDone() ? null : answer(from, request);
        if (late !== null) reply(from, late);
        else if (!catchUp.isDone()) waiting.push(asked);
      }
    },
  };
}
