/** The commands of one connection that have started and are not answered yet: how many may be, and their replies in order. */
import type { CommandWindow } from "./command-window.ts";
import { failureOf } from "./commands/failures.ts";
import type { Reply } from "./protocol/reply.ts";

/** How a command overlaps with the others of its connection. */
export interface Overlap {
  /** An `exclusive` command waits for all earlier ones, and all later ones wait for it. */
  readonly kind: "read" | "write" | "exclusive";
  /** About how many operations of the cache it is worth. */
  readonly cost: number;
  /** Set where the clients of other nodes must see the order too: see `cluster-order.ts`. */
  readonly orderedKey?: string;
  readonly isBatched?: boolean;
}

/** A reply that comes after the command has returned, without the cost of a promise. */
export class LateReply {
  /** The pipeline sets it within the turn in which the command starts. */
  settle: ((reply: Reply) => void) | null = null;
}

export type Started = Reply | Promise<Reply> | LateReply | Deferred;

/** A command that must not take effect before the earlier ones have, such as PUBLISH. Later ones do not wait for it. */
export type Deferred = () => Reply | Promise<Reply>;

interface Place extends Pick<Overlap, "kind" | "cost"> {
  readonly bytes: number;
  readonly sinceMs: number;
  readonly wasBusy: boolean;
  reply: Reply | undefined;
  readonly deferred: Deferred | null;
}

/** The size of a read is not known in advance. */
const READS_MAX = 128;

export class Pipeline {
  /** The memory that the arguments of these commands take. */
  bytes = 0;
  private readonly window: CommandWindow;
  private readonly write: (reply: Reply) => void;
  private readonly onReply: () => void;
  private readonly places: Place[] = [];
  /** So many places at the front have taken effect, or are deferred and have started. */
  private passed = 0;
  private cost = 0;
  private reads = 0;

  /** @param onReply called when a reply has come, for which `advance` must be called */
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
    const place: Place = { kind, cost, bytes, sinceMs: nowMs, wasBusy, reply: undefined, deferred };
    this.places.push(place);
    if (kind === "read") this.reads++;
    if (isDeferred) this.advance(nowMs);
    else this.expect(place, reply);
  }

  private expect(place: Place, reply: Reply | Promise<Reply> | LateReply): void {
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

  /** Writes the replies whose turn has come, and starts the deferred commands whose turn has. */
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
      if (next.deferred !== null) this.expect(next, attempt(next.deferred));
    }
  }
}

function attempt(deferred: Deferred): Reply | Promise<Reply> {
  try {
    return deferred();
  } catch (error) {
    return failureOf(error);
  }
}
