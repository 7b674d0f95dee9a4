import type { Clock } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../base/hooks.ts";
import type { Incarnations } from "../replication/membership/incarnations.ts";
import type { Membership } from "../replication/membership/membership.ts";
import type { CatchUpWatch } from "../replication/quorum/catch-up.ts";
import { isQuestion, type ReplyMessage, type RequestMessage } from "../base/messages.ts";
import type { RequestDispatcher } from "./dispatch.ts";

export interface LateVotes {
  readonly answer: RequestDispatcher;
  /** Answers those who wait and may be answered by now. */
  readonly settle: () => void;
}

export interface LateVotesOptions {
  readonly clock: Clock;
  readonly membership: Membership;
  readonly incarnations: Incarnations;
  readonly catchUp: CatchUpWatch;
  readonly answer: RequestDispatcher;
  /** Whether it is open if this node has forgotten anything. */
  readonly isOpen: boolean;
  /** After so long the question was repeated. */
  readonly patienceMs: number;
  readonly reply: (to: string, reply: ReplyMessage) => void;
  /** Somebody waits for this node's vote. */
  readonly onAwaited: () => void;
  readonly hooks: Pick<Hooks, "sizes" | "holds">;
}

/**
 * A node that may not vote yet is silent. When it may vote a moment later, as all do when a cluster starts, nobody should
 * have to wait for the next time that it is asked: what came meanwhile is handled as if it had taken a little longer.
 */
export function createLateVotes(options: LateVotesOptions): LateVotes {
  const { clock, membership, incarnations, catchUp, answer, patienceMs, reply, onAwaited } = options;
  /** Who finds no place is heard when it asks again. */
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
    // Nobody repeats a question.
    const isOnce = request.type === "policy" && isQuestion(request);
    if (isOnce && waiting.length >= waitingMax) return answer(from, request);
    const untilMs = clock.now().monoMs + patienceMs;
    if (waiting.length < waitingMax) waiting.push({ from, request, epoch: membership.epoch, untilMs });
    onAwaited();
    return null;
  }

  function answerOrWait(from: string, request: RequestMessage): ReplyMessage | null {
    if (catchUp.isDone()) return answer(from, request);
    // What a policy does of its own depends on whether it starts from nothing. That is known soon, or not for long.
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
