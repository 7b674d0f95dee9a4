import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import { oldestOf } from "../../base/in-flight.ts";
import type { QuorumCall } from "./quorum-call.ts";
import type { PendingCall, Rpc } from "../../wire/transport/rpc.ts";
import type { ReplyMessage } from "../../base/messages.ts";

/** What becomes of the answers that a quorum call had asked for and no longer needed. */
export interface LateListener {
  onLate(from: string, reply: ReplyMessage): void;
  /** They have not answered, and nobody listens any longer. */
  onSilent(targets: readonly string[]): void;
}

/** Goes on listening when a quorum call that lingers is complete, in its place. */
export interface LateAnswers {
  size(): number;
  /** @param sinceMs when the operation began that asked, by monotonic time */
  add(quorumCall: QuorumCall, listener: LateListener, sinceMs: number): void;
  /** The first of these; Infinity for none. */
  oldestMs(): number;
  stop(): void;
}

export interface LateAnswersOptions {
  /** How long to listen, at least; at most twice as long. */
  readonly patienceMs: number;
  /** Later answers are not listened to in any case. */
  readonly lateMsMax: number;
  /** If there are more at a time, the oldest is given up. */
  readonly waitingMax: number;
  /** Nodes outside this fence are not awaited. */
  readonly fence?: { excludes(node: string): boolean } | undefined;
}

export function createLateAnswers(
  rpc: Rpc,
  clock: Clock,
  { patienceMs, lateMsMax, waitingMax, fence }: LateAnswersOptions,
): LateAnswers {
  /** The oldest first. */
  const waiting = new Set<Waiting>();
  const isFenced = (node: string): boolean => fence?.excludes(node) === true;
  let timer: TimerHandle | null = null;

  function giveUp(one: Waiting): void {
    waiting.delete(one);
    one.giveUp();
  }

  /** Ends the waits that began before the fence was sealed. */
  function giveUpOnFenced(): void {
    for (const one of waiting) {
      if (!one.silent.some(isFenced)) return;
      giveUp(one);
    }
  }

  function sweep(): void {
    for (const one of waiting) {
      if (one.isOld) giveUp(one);
      else one.isOld = true;
    }
    if (waiting.size > 0) return;
    timer?.cancel();
    timer = null;
  }

  return {
    size: () => waiting.size,
    add(quorumCall, listener, sinceMs) {
      const { request } = quorumCall.request;
      const unanswered = quorumCall.unanswered();
      const silent = unanswered.some(isFenced) ? unanswered.filter((node) => !isFenced(node)) : unanswered;
      if (silent.length < unanswered.length) giveUpOnFenced();
      if (silent.length === 0) {
        quorumCall.abandon();
        return;
      }
      quorumCall.leave();
      const untilMs = clock.now().monoMs + lateMsMax;
      const isTooLate = (): boolean => clock.now().monoMs > untilMs;
      const one = new Waiting(silent, listener, sinceMs, isTooLate, () => {
        rpc.forget(request);
        waiting.delete(one);
      });
      waiting.add(one);
      rpc.expect(request, one);
      timer ??= inBackground(clock).interval(ms(patienceMs), sweep);
      const [oldest] = waiting;
      if (oldest !== undefined && waiting.size > waitingMax) giveUp(oldest);
    },
    oldestMs: () => oldestOf(waiting, ({ sinceMs }) => sinceMs),
    stop() {
      timer?.cancel();
      timer = null;
      waiting.clear();
    },
  };
}

class Waiting implements PendingCall {
  isOld = false;
  readonly sinceMs: number;
  silent: readonly string[];
  private readonly listener: LateListener;
  private readonly isTooLate: () => boolean;
  private readonly end: () => void;

  constructor(
    silent: readonly string[],
    listener: LateListener,
    sinceMs: number,
    isTooLate: () => boolean,
    end: () => void,
  ) {
    this.silent = silent;
    this.sinceMs = sinceMs;
    this.isTooLate = isTooLate;
    this.listener = listener;
    this.end = end;
  }

  onReply(from: string, reply: ReplyMessage): void {
    // The timer may be long, and after a pause this may come before it. What was read has been forgotten by now, perhaps.
    if (!this.silent.includes(from) || this.isTooLate()) return;
    this.silent = this.silent.filter((target) => target !== from);
    if (this.silent.length === 0) this.end();
    this.listener.onLate(from, reply);
  }

  onReset(): void {
    // It may be back before the patience is over; and if not, it is silent.
  }

  giveUp(): void {
    this.end();
    this.listener.onSilent(this.silent);
  }
}
