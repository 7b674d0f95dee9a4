import type { Cause } from "../../kernel/cause.ts";
import type { Kernel } from "../../kernel/kernel.ts";
import { mixInt } from "../../kernel/mix.ts";
import { countAs, countOf, isCounted } from "./counted-bytes.ts";

/**
 * A unit of a connection's ordered stream: the final handshake packet ("hello"), data, or the FIN ("end").
 */
export type Piece = Uint8Array | "hello" | "end";

export interface Numbered {
  /** The sequence number, counted from 0 in sending order. */
  readonly number: number;
  readonly cause: Cause;
  readonly piece: Piece;
}

interface Receiver {
  readonly isKnown: boolean;
  receive(piece: Piece): void;
}

/**
 * Delivers segments in sending order. A segment that arrives early waits, and stays attributed to the work
 * that sent it.
 */
export class InOrder {
  private readonly kernel: Kernel;
  private readonly lane: number;
  private readonly to: Receiver;
  private readonly early = new Map<number, Numbered>();
  private receivedCount = 0;

  constructor(kernel: Kernel, lane: number, to: Receiver) {
    this.kernel = kernel;
    this.lane = lane;
    this.to = to;
  }

  take(arrived: Numbered): void {
    if (arrived.number === this.receivedCount) this.deliver(arrived);
    else this.early.set(arrived.number, arrived);
  }

  private deliver({ cause, piece: first }: Numbered): void {
    const { kernel, lane, to } = this;
    if (!to.isKnown) return;
    let piece = first;
    this.receivedCount++;
    let next = this.takeEarly();
    // Merge consecutive data segments of the same cause into one delivery.
    while (next?.cause === cause && typeof piece !== "string" && typeof next.piece !== "string") {
      piece = joined(piece, next.piece);
      this.receivedCount++;
      next = this.takeEarly();
    }
    if (next !== undefined) {
      const following = next;
      const tie = mixInt(lane, kernel.nowUs);
      kernel.schedule(kernel.nowUs, tie, lane, following.cause, () => this.deliver(following));
    }
    to.receive(piece);
  }

  private takeEarly(): Numbered | undefined {
    const next = this.early.get(this.receivedCount);
    if (next !== undefined) this.early.delete(this.receivedCount);
    return next;
  }
}

export function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const whole = new Uint8Array(first.length + second.length);
  whole.set(first);
  whole.set(second, first.length);
  return isCounted(first) || isCounted(second) ? countAs(whole, countOf(first) + countOf(second)) : whole;
}
