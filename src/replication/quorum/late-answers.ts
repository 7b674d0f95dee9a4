import type { Clock } from "@phyxius/clock";
import { oldestOf } from "../../base/in-flight.ts";
import type { QuorumCall } from "./quorum-call.ts";
import type { PendingCall, Rpc } from "../../wire/transport/rpc.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { createTicker } from "../ticker.ts";

/** Receives the responses that arrive after a quorum call has completed. */
export interface LateListener {
  onLate(from: string, reply: ReplyMessage): void;
  /** Called with the targets that never responded, when the wait ends. */
  onSilent(targets: readonly string[]): void;
}

/**
 * Keeps waiting for the remaining replies to quorum calls that have already completed. Only calls with
 * `lingers` set are tracked.
 */
export interface LateAnswers {
  size(): number;
  /** @param sinceMs when the call's operation began, on the monotonic clock */
  add(quorumCall: QuorumCall, listener: LateListener, sinceMs: number): void;
  /** The earliest `sinceMs` among the calls still awaited, or Infinity if there is none. */
  oldestMs(): number;
  stop(): void;
}

export interface LateAnswersOptions {
  /** The minimum time to wait for late responses. The maximum is twice this. */
  readonly patienceMs: number;
  /** Responses that are later than this are always ignored. */
  readonly lateMsMax: number;
  /** The limit on awaited calls. Beyond it, the oldest is given up. */
  readonly waitingMax: number;
  /** Identifies the absent nodes that are excluded. Their responses are not awaited. */
  readonly fence?: { excludes(node: string): boolean } | undefined;
}

export function createLateAnswers(
  rpc: Rpc,
  clock: Clock,
  { patienceMs, lateMsMax, waitingMax, fence }: LateAnswersOptions,
): LateAnswers {
  const waiting = new Set<AwaitedCall>();
  const isFenced = (node: string): boolean => fence?.excludes(node) === true;
  const ticker = createTicker(clock, patienceMs, sweep);

  function giveUp(one: AwaitedCall): void {
    waiting.delete(one);
    one.giveUp();
  }

  /** Stops waiting for responses from nodes that have since been excluded as absent (fenced). */
  function giveUpOnFenced(): void {
    for (const one of waiting) {
      if (!one.silent.some(isFenced)) return;
      giveUp(one);
    }
  }

  function sweep(): boolean {
    for (const one of waiting) {
      if (one.isOld) giveUp(one);
      else one.isOld = true;
    }
    return waiting.size > 0;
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
      const one = new AwaitedCall(silent, listener, sinceMs, isTooLate, () => {
        rpc.forget(request);
        waiting.delete(one);
      });
      waiting.add(one);
      rpc.expect(request, one);
      ticker.start();
      const [oldest] = waiting;
      if (oldest !== undefined && waiting.size > waitingMax) giveUp(oldest);
    },
    oldestMs: () => oldestOf(waiting, ({ sinceMs }) => sinceMs),
    stop() {
      ticker.stop();
      waiting.clear();
    },
  };
}

class AwaitedCall implements PendingCall {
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
    // Check the time explicitly, because after a process pause a very late response can arrive before the
    // timeout fires. The record in such a response may have been garbage collected by now.
    if (!this.silent.includes(from) || this.isTooLate()) return;
    this.silent = this.silent.filter((target) => target !== from);
    if (this.silent.length === 0) this.end();
    this.listener.onLate(from, reply);
  }

  onReset(): void {
    // Keep waiting after a connection reset, because the peer may still reconnect and respond. If it does
    // not, it is reported to `onSilent`.
  }

  giveUp(): void {
    this.end();
    this.listener.onSilent(this.silent);
  }
}
