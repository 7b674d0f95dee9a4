import type { Outgoing } from "../../wire/transport/outgoing.ts";
import type { PendingCall, Rpc } from "../../wire/transport/rpc.ts";
import type { KnownIncarnation, ReplyMessage } from "../../base/messages.ts";

/** Where another member stands. */
export interface Standing {
  readonly incarnation: number;
  /** From whom it misses something; itself too while it may vote on nothing. */
  readonly missing: readonly string[];
}

/** Of each other member; null for one that is down. */
export type Standings = ReadonlyMap<string, Standing | null>;

/** A range in which there is no key. */
const NO_KEYS = { after: null, upTo: "" };

export function isRollCall({ upTo }: { readonly upTo: string | null }): boolean {
  return upTo === NO_KEYS.upTo;
}

/**
 * Asks every other member where it stands, until each has answered or is known to be down. Silence is no answer, however
 * long it lasts. It travels as a pull of no keys, which nodes of any release answer.
 *
 * Members whose incarnations were declared over are not asked. Instead, an answer counts only if whoever gives it knows that.
 */
export class RollCall implements PendingCall {
  isOver = false;
  private readonly rpc: Rpc;
  readonly others: readonly string[];
  private readonly over: readonly KnownIncarnation[];
  private readonly request: number;
  private readonly frame: Outgoing;
  private readonly found = new Map<string, Standing | null>();
  private readonly onEnd: (standings: Standings) => void;
  private readonly isEnough: (standings: Standings) => boolean;

  /** @param isEnough whether these answers settle the question, so that the others need not be waited for */
  constructor(
    rpc: Rpc,
    others: readonly string[],
    over: readonly KnownIncarnation[],
    onEnd: (standings: Standings) => void,
    isEnough: (standings: Standings) => boolean = () => false,
  ) {
    this.rpc = rpc;
    this.others = others;
    this.over = over;
    this.onEnd = onEnd;
    this.isEnough = isEnough;
    this.request = rpc.nextRequest();
    const { incarnation } = rpc;
    this.frame = rpc.encode({ type: "pull", incarnation, request: this.request, ...NO_KEYS, held: [] });
    rpc.expect(this.request, this);
  }

  /** Asks those who have not answered, for the first time or again. */
  send(): void {
    for (const other of this.others) {
      if (this.found.has(other)) continue;
      if (this.over.length > 0) this.rpc.tellLives(other);
      this.rpc.send(other, this.frame);
    }
  }

  /** Of those who have answered so far. */
  get standings(): Standings {
    return this.found;
  }

  onReply(from: string, reply: ReplyMessage): void {
    if (reply.type !== "pull-reply") return;
    const knows = ({ node, incarnation }: KnownIncarnation): boolean =>
      reply.known.some((known) => known.node === node && known.incarnation >= incarnation);
    if (this.over.every(knows)) this.note(from, reply);
  }

  onReset(peer: string): void {
    if (!this.found.has(peer)) this.note(peer, null);
  }

  onMove(): void {
    this.end();
  }

  end(): void {
    this.isOver = true;
    this.rpc.forget(this.request);
  }

  private note(other: string, standing: Standing | null): void {
    if (this.isOver || !this.others.includes(other)) return;
    this.found.set(other, standing);
    if (this.found.size < this.others.length && !this.isEnough(this.found)) return;
    this.end();
    this.onEnd(this.found);
  }
}

/** Whether the same incarnations were found, each voting on as much as before. */
export function isSame(before: Standing | null | undefined, after: Standing | null): boolean {
  if (before === undefined || before === null || after === null) return before === after;
  const { incarnation, missing } = after;
  if (before.incarnation !== incarnation || before.missing.length !== missing.length) return false;
  return missing.every((node) => before.missing.includes(node));
}
