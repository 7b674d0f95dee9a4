import type { TimerHandle } from "@phyxius/clock";
import type { Hooks } from "../../base/hooks.ts";
import type { Outgoing } from "../../wire/transport/outgoing.ts";
import type { Rpc } from "../../wire/transport/rpc.ts";
import type { RequestMessage } from "../../base/messages.ts";
import type { Hedging } from "./hedging.ts";

export interface SendingHost {
  readonly self: string;
  readonly rpc: Rpc;
  readonly hooks: Hooks;
  /** Delays requests that a read may not need. If null, all replicas are contacted at once. */
  readonly hedging: Hedging | null;
}

/**
 * Sends one request to replicas: to all at once, or to the nearest first and to the others if those are slow.
 */
export class Sending {
  private readonly host: SendingHost;
  private readonly request: RequestMessage;
  private readonly targets: readonly string[];
  /** The encoded request. Null until it is first sent to a peer. */
  private frame: Outgoing | null = null;
  /** When the request was sent to each target. Null if it is not hedged. */
  private askedMs: (number | null)[] | null = null;
  private hedge: TimerHandle | null = null;

  constructor(host: SendingHost, request: RequestMessage, targets: readonly string[]) {
    this.host = host;
    this.request = request;
    this.targets = targets;
  }

  get hasBegun(): boolean {
    return this.frame !== null;
  }

  /** Whether a hedged request is still being held back from some replicas. */
  get isSparing(): boolean {
    return this.hedge !== null;
  }

  /** Whether the hedged request has been held back from the replica with this index. */
  spares(place: number): boolean {
    return this.askedMs?.[place] === null;
  }

  to(target: string): void {
    const { self, hedging, rpc } = this.host;
    if (target === self) return;
    if (this.askedMs !== null && hedging !== null) {
      const place = this.targets.indexOf(target);
      this.askedMs[place] ??= hedging.nowMs();
    }
    this.frame ??= rpc.encode(this.request);
    rpc.send(target, this.frame);
  }

  /**
   * Sends the request to the `count` nearest replicas that have not responded, and to the rest after the
   * hedging delay.
   */
  toNearest(count: number, isSilent: (place: number) => boolean, hedging: Hedging): void {
    const { self } = this.host;
    this.askedMs = this.targets.map(() => null);
    const order = hedging
      .order(this.targets)
      .filter((place) => isSilent(place) && this.targets[place] !== self);
    for (const place of order.slice(0, count)) this.to(this.targets[place] as string);
    this.hedge = hedging.later(() => this.toSpared(isSilent));
  }

  toSpared(isSilent: (place: number) => boolean): void {
    this.cancel();
    this.host.hooks.sometimes("hedged");
    for (const [place, target] of this.targets.entries()) {
      if (isSilent(place) && this.spares(place)) this.to(target);
    }
  }

  noteAnswer(place: number): void {
    const { hedging } = this.host;
    const askedMs = this.askedMs?.[place];
    if (hedging !== null && askedMs !== undefined && askedMs !== null)
      hedging.note(hedging.nowMs() - askedMs);
  }

  /** Cancels the hedging timer, so that the remaining replicas are not contacted. */
  cancel(): void {
    this.hedge?.cancel();
    this.hedge = null;
  }
}
