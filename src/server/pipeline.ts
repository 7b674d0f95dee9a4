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
}

/** A command that must not take effect before the earlier ones have, such as PUBLISH. Later ones do not wait for it. */
export type Deferred = () => Reply | Promise<Reply>;

interface Place extends Overlap {
  reply: Reply | undefined;
  readonly deferred: Deferred | null;
}

/** The size of a read is not known in advance. */
const READS_MAX = 64;

export class Pipeline {
  private readonly window: CommandWindow;
  private readonly write: (reply: Reply) => void;
  private readonly onRoom: () => void;
  private readonly places: Place[] = [];
  /** So many places at the front have taken effect, or are deferred and have started. */
  private passed = 0;
  private cost = 0;
  private reads = 0;

  /** @param onRoom called when replies were written that had been waited for */
  constructor(window: CommandWindow, write: (reply: Reply) => void, onRoom: () => void) {
    this.window = window;
    this.write = write;
    this.onRoom = onRoom;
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

  add(reply: Reply | Promise<Reply> | Deferred, { kind, cost }: Overlap): void {
    const isDeferred = typeof reply === "function";
    if (this.places.length === 0) {
      if (!isDeferred && !(reply instanceof Promise)) {
        this.write(reply);
        return;
      }
      this.window.connections++;
    }
    const place: Place = { kind, cost, reply: undefined, deferred: isDeferred ? reply : null };
    this.places.push(place);
    this.cost += cost;
    if (kind === "read") this.reads++;
    if (isDeferred) this.advance();
    else this.expect(place, reply);
  }

  private expect(place: Place, reply: Reply | Promise<Reply>): void {
    if (!(reply instanceof Promise)) {
      place.reply = reply;
      return;
    }
    const endMeasuring = this.window.measure(place.cost, this.cost);
    const settle = (settled: Reply): void => {
      endMeasuring();
      place.reply = settled;
      const isFirst = this.places[0] === place;
      this.advance();
      if (isFirst) this.onRoom();
    };
    reply.then(settle, (error: unknown) => settle(failureOf(error)));
  }

  /** Writes the replies whose turn has come, and starts the deferred commands whose turn has. */
  private advance(): void {
    const { places } = this;
    for (;;) {
      const first = places[0];
      if (first?.reply !== undefined) {
        places.shift();
        if (this.passed > 0) this.passed--;
        this.cost -= first.cost;
        if (first.kind === "read") this.reads--;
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
