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
  /** Delays requests that a read may not need. Null asks all replicas at once. */
  readonly hedging: Hedging | null;
}

/** Sends one request to replicas: to all of them at once, or to the nearest and to the others if these take long. */
export class Sending {
  private readonly host: SendingHost;
  private readonly request: RequestMessage;
  private readonly targets: readonly string[];
  /** Null until another node is asked. */
  private frame: Outgoing | null = null;
  /** When each target was asked. Null if all were asked at once. */
  private askedMs: (number | null)[] | null = null;
  private hedge: TimerHandle | null = null;

  constructor(host: SendingHost, request: RequestMessage, targets: readonly string[]) {
    this.host = host;
    this.request = request;
    this.targets = targets;
  }

  /** Whether another node was asked. */
  get hasBegun(): boolean {
    return this.frame !== null;
  }

  /** Whether some replicas are spared as long as the others do not take long. */
  get isSparing(): boolean {
    return this.hedge !== null;
  }

  /** Whether this replica is spared. */
  spares(place: number): boolean {
    return this.askedMs?.[place] === null;
  }

  /** This node is no target. */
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

  /** Asks so many of the silent ones, and the others if these do not answer soon. */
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

  /** Whoever is spared is not asked any more. */
  cancel(): void {
    this.hedge?.cancel();
    this.hedge = null;
  }
}
