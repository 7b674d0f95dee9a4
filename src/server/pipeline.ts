/**
 * Tracks one connection's commands in flight. It limits their number, and writes their replies in request
 * order.
 */
import type { CommandWindow } from "./command-window.ts";
import { failureOf, orFailure } from "./commands/failures.ts";
import type { Reply } from "./protocol/reply.ts";

/** How a command may overlap with the other commands of its connection. */
export interface Overlap {
  /** An `exclusive` command waits for all earlier ones, and all later ones wait for it. */
  readonly kind: "read" | "write" | "exclusive";
  /** The approximate number of cache operations that the command needs. */
  readonly cost: number;
  /**
   * The command's key. It is set only if clients of other nodes must also see this client's commands take
   * effect in order. See `cluster-order.ts`.
   */
  readonly orderedKey?: string;
  readonly isBatched?: boolean;
}

/** A reply that comes after the command has returned, without the cost of a promise. */
export class LateReply {
  /** The callback for the reply. The pipeline sets it in the same turn in which the command starts. */
  settle: ((reply: Reply) => void) | null = null;
}

export type Started = Reply | Promise<Reply> | LateReply | Deferred;

/**
 * A command that must not take effect before the earlier ones have, such as PUBLISH. Later ones do not wait
 * for it.
 */
type Deferred = () => Reply | Promise<Reply>;

interface PendingReply extends Pick<Overlap, "kind" | "cost"> {
  readonly bytes: number;
  readonly sinceMs: number;
  readonly wasBusy: boolean;
  reply: Reply | undefined;
  readonly deferred: Deferred | null;
}

/** Limits the reads in flight, because the size of their replies is not known in advance. */
const READS_MAX = 128;

export class Pipeline {
  /** The memory used by the arguments of the commands in flight. */
  bytes = 0;
  private readonly window: CommandWindow;
  private readonly write: (reply: Reply) => void;
  private readonly onReply: () => void;
  private readonly places: PendingReply[] = [];
  /**
   * The number of commands at the front that have taken effect, or that were deferred and have now started.
   */
  private passed = 0;
  private cost = 0;
  private reads = 0;

  /** @param onReply called when a reply arrives. The owner must then call `advance`. */
  constructor(window: CommandWindow, write: (reply: Reply) => void, onReply: () => void) {
    this.window = window;
    this.write = write;
    this.onReply = onReply;
  }

  get length(): number {
    return this.places.length;
  }

  admits({ kind, cost }: Overlap): boolean {
    const first = this.places[0];
    if (first === undefined) return true;
    if (kind === "exclusive" || first.kind === "exclusive") return false;
    return this.cost + cost <= this.window.share && (kind !== "read" || this.reads < READS_MAX);
  }

  add(reply: Started, { kind, cost }: Overlap, nowMs: number, bytes = 0): void {
    const isDeferred = typeof reply === "function";
    if (this.places.length === 0) {
      if (!isDeferred && !(reply instanceof Promise) && !(reply instanceof LateReply)) {
        this.write(reply);
        return;
      }
      this.window.connections++;
    }
    this.cost += cost;
    this.bytes += bytes;
    const deferred = isDeferred ? reply : null;
    const wasBusy = this.window.isBusy(this.cost);
    const place: PendingReply = { kind, cost, bytes, sinceMs: nowMs, wasBusy, reply: undefined, deferred };
    this.places.push(place);
    if (kind === "read") this.reads++;
    if (isDeferred) this.advance(nowMs);
    else this.expect(place, reply);
  }

  private expect(place: PendingReply, reply: Reply | Promise<Reply> | LateReply): void {
    if (!(reply instanceof Promise) && !(reply instanceof LateReply)) {
      place.reply = reply;
      return;
    }
    const settle = (settled: Reply): void => {
      place.reply = settled;
      this.onReply();
    };
    if (reply instanceof LateReply) reply.settle = settle;
    else reply.then(settle, (error: unknown) => settle(failureOf(error)));
  }

  /**
   * Writes the completed replies at the front, and starts each deferred command whose predecessors have taken
   * effect.
   */
  advance(nowMs: number): void {
    const { places } = this;
    for (;;) {
      const first = places[0];
      if (first?.reply !== undefined) {
        places.shift();
        if (this.passed > 0) this.passed--;
        this.cost -= first.cost;
        this.bytes -= first.bytes;
        if (first.kind === "read") this.reads--;
        this.window.note(first.cost, first.wasBusy, nowMs - first.sinceMs);
        if (places.length === 0) this.window.connections--;
        this.write(first.reply);
        continue;
      }
      const next = places[this.passed];
      if (next === undefined || (next.deferred === null && next.reply === undefined)) return;
      this.passed++;
      if (next.deferred !== null) this.expect(next, orFailure(next.deferred));
    }
  }
}
