import type { Cause } from "../../kernel/cause.ts";
import { site, type Site } from "../../kernel/choices.ts";
import type { Scheduled } from "../../kernel/kernel.ts";
import { mixInt } from "../../kernel/mix.ts";
import { type Link, linkLabel } from "../network/link.ts";
import { isHolding, type MessageHold } from "../network/message-hold.ts";
import { ARRIVAL_LANE_OFFSET } from "../network/transit.ts";
import { countOf, isCounted } from "./counted-bytes.ts";
import { InOrder, type Numbered, type Piece } from "./in-order.ts";
import type { Passage } from "./passage.ts";
import { type Packet, RESEND_US, RESEND_US_MAX, type Wire } from "./wire.ts";

/** The receiving end of one direction of a connection, as the operating system there sees it. */
export interface FlowEnd {
  /**
   * Whether the machine responds at this address. One without power does not, but one that has forgotten the
   * connection does.
   */
  readonly isReachable: boolean;
  readonly isKnown: boolean;
  /** When the other side last sent or acknowledged anything. */
  heardUs: number;
  receive(piece: Piece): void;
  /** Called when the other side has reset the connection, or has not responded for too long. */
  lose(problem: "ECONNRESET" | "ETIMEDOUT"): void;
}

interface Segment extends Numbered {
  readonly packet: Packet;
}

/** After this time without an acknowledgement, Linux gives up a connection (`tcp_retries2`). */
export const GIVE_UP_US = 924_600_000;

/** The probability that a write is split in two, so that readers cannot rely on write boundaries. */
const CUT_SHARE = 0.1;

/**
 * One direction of a TCP connection. Bytes arrive in order, or stop arriving from some point on. Each write
 * travels separately with its own random choices, so these do not depend on other writes. A segment that
 * arrives early waits for its predecessors, but stays attributed to the work that sent it. If the link is cut
 * or the receiver has no power, the sender retransmits at growing intervals. After too long without an
 * acknowledgement it gives up, and the other side is not notified.
 */
export class Flow {
  private readonly wire: Wire;
  private readonly there: Link;
  private readonly back: Link;
  private readonly from: FlowEnd;
  private readonly to: FlowEnd;
  private readonly passage: Passage;
  private readonly cutSite: Site;
  private readonly breakSite: Site;
  private isOver = false;
  private isDoomed = false;
  private heldUntilUs = 0;
  private holds: readonly MessageHold[] | undefined;
  private sentCount = 0;
  private readonly arrivals: InOrder;
  private missing: Segment[] = [];
  private readonly underWay = new Set<Segment>();
  /** When a segment last arrived or was lost. */
  private landedUs = -1;
  /**
   * A function that delivers a pending reset. It is called once the segments that the reset would have
   * overtaken have arrived or been lost.
   */
  private early: (() => void) | null = null;
  private resending: Scheduled | null = null;
  private resendUs = RESEND_US;
  private silentSinceUs = 0;

  constructor(wire: Wire, there: Link, back: Link, from: FlowEnd, to: FlowEnd, passage: Passage) {
    this.wire = wire;
    this.there = there;
    this.back = back;
    this.from = from;
    this.to = to;
    this.passage = passage;
    this.arrivals = new InOrder(wire.kernel, there.to.lane + ARRIVAL_LANE_OFFSET, to);
    const label = linkLabel(there.from, there.to);
    this.cutSite = site(`${label}/cut`);
    this.breakSite = site(`${label}/break`);
  }

  send(piece: Piece, cause: Cause): void {
    if (this.isOver) return;
    if (typeof piece === "string") {
      this.dispatch(piece, cause, cause.nextOrdinal(this.there.place));
      return;
    }
    const { chooser } = this.wire.kernel;
    for (let rest = piece; rest.length > 0;) {
      const ordinal = cause.nextOrdinal(this.there.place);
      const cut = rest.length < 2 ? 0 : chooser.quantile(this.cutSite, cause, ordinal);
      const isWhole = cut < 1 - CUT_SHARE || isCounted(rest);
      const size = isWhole ? rest.length : partOf(rest.length, (cut - 1 + CUT_SHARE) / CUT_SHARE);
      const part = isWhole ? rest : rest.subarray(0, size);
      if (this.isBrokenBy(part, cause, ordinal)) return;
      this.dispatch(part, cause, ordinal);
      rest = rest.subarray(size);
    }
  }

  /**
   * Sends a keepalive probe. A successful probe makes no random choices, so keepalive does not change a
   * healthy run.
   *
   * @returns false if the probe gets no response
   */
  probe(): boolean {
    // While data is unacknowledged, Linux sends no probes: retransmission decides when to give up.
    if (this.resending !== null || this.underWay.size > 0) return true;
    const isCut = (link: Link): boolean => {
      this.wire.routes.refresh(link);
      return link.isBlocked || link.isClogged || link.loss >= 1;
    };
    if (!this.passes() || isCut(this.there) || isCut(this.back) || !this.to.isReachable) return false;
    if (!this.to.isKnown) this.refuse();
    return true;
  }

  /** Resets the connection. Segments in flight still arrive, but nothing is retransmitted. */
  breakOff(): void {
    if (this.isOver) return;
    this.stop();
    const { kernel } = this.wire;
    const { cause } = kernel;
    const arriveLater = (): void =>
      void kernel.schedule(kernel.nowUs + 1, 0, this.there.to.lane + ARRIVAL_LANE_OFFSET, cause, arrive);
    const arrive = (): void => {
      if (this.passage.isForgotten) return;
      // The TCP reset must not overtake data that was sent before it, so delay it until that data has
      // arrived.
      if (this.underWay.size > 0) this.early = arriveLater;
      else if (this.landedUs === kernel.nowUs) arriveLater();
      else this.to.lose("ECONNRESET");
    };
    const ordinal = cause.nextOrdinal(this.there.place);
    this.wire.send(this.there, { cause, ordinal, size: 0, arrive, lose: () => {} });
  }

  hinder(until: number | "lost" | MessageHold): void {
    if (until === "lost") this.isDoomed = true;
    else if (typeof until === "number") this.heldUntilUs = Math.max(this.heldUntilUs, until);
    else this.holds = [...new Set(this.holds?.filter(isHolding)).add(until)];
  }

  stop(): void {
    this.isOver = true;
    this.missing = [];
    if (this.resending !== null) this.wire.kernel.cancel(this.resending);
  }

  /**
   * Breaks the connection during this write if a fault says so, and returns whether it did. The receiver
   * first gets part of the bytes.
   */
  private isBrokenBy(bytes: Uint8Array, cause: Cause, ordinal: number): boolean {
    const share = this.isDoomed ? 1 : this.wire.impairments.breaks(this.there.from.id, this.there.to.id);
    if (share <= 0) return false;
    const quantile = this.isDoomed ? 0 : this.wire.kernel.chooser.quantile(this.breakSite, cause, ordinal);
    if (quantile < 1 - share) return false;
    if (!this.isDoomed) this.wire.impairments.noteBreak(this.there.from.id, this.there.to.id);
    const left = Math.floor(((quantile - 1 + share) / share) * bytes.length);
    if (left > 0) this.dispatch(bytes.subarray(0, left), cause, ordinal);
    this.breakOff();
    const { kernel } = this.wire;
    kernel.schedule(kernel.nowUs, 0, this.there.from.lane + ARRIVAL_LANE_OFFSET, cause, () =>
      this.from.lose("ECONNRESET"),
    );
    return true;
  }

  private dispatch(piece: Piece, cause: Cause, ordinal: number): void {
    const packet: Packet = {
      cause,
      ordinal,
      size: typeof piece === "string" ? 0 : countOf(piece),
      heldUntilUs: this.heldUntilUs,
      holds: this.holds,
      arrive: () => {
        this.land(segment);
        this.arrive(segment);
      },
      lose: () => {
        this.land(segment);
        this.miss(segment);
      },
      repeat: () => {
        if (!this.isOver) this.carry(segment);
      },
    };
    const sent =
      typeof piece === "string" ? piece : this.wire.corruption.pass(this.there, piece, cause, ordinal);
    const segment: Segment = {
      number: this.sentCount++,
      cause,
      piece: sent,
      packet,
    };
    this.carry(segment);
  }

  private carry(segment: Segment): void {
    if (!this.passes()) this.miss(segment);
    else if (this.wire.send(this.there, segment.packet) !== null) this.underWay.add(segment);
  }

  /** Whether the middlebox between the two sides still knows the connection, and lets a packet through. */
  private passes(): boolean {
    const { passage, there } = this;
    const { kernel, impairments } = this.wire;
    if (passage.isForgotten) return false;
    passage.use(kernel.nowUs, impairments.idleUsMax(there.from.id, there.to.id));
    if (passage.isForgotten && kernel.isTracing)
      kernel.trace("socket.forgotten", there.from.id, { peer: there.to.id });
    return !passage.isForgotten;
  }

  private land(segment: Segment): void {
    if (!this.underWay.delete(segment)) return;
    this.landedUs = this.wire.kernel.nowUs;
    if (this.underWay.size > 0) return;
    this.early?.();
    this.early = null;
  }

  private arrive(segment: Segment): void {
    const { to, back } = this;
    if (!to.isReachable) {
      this.miss(segment);
      return;
    }
    if (!to.isKnown) {
      this.refuse();
      return;
    }
    this.wire.routes.refresh(back);
    to.heardUs = this.wire.kernel.nowUs;
    if (back.isBlocked) this.awaitAnswer();
    else this.from.heardUs = to.heardUs;
    this.arrivals.take(segment);
  }

  /** Sends the reset with which a machine responds to a connection that it does not know. */
  private refuse(): void {
    const { cause } = this.wire.kernel;
    const ordinal = cause.nextOrdinal(this.back.place);
    const arrive = (): void => this.from.lose("ECONNRESET");
    this.wire.send(this.back, { cause, ordinal, size: 0, arrive, lose: () => this.awaitAnswer() });
  }

  private miss(segment: Segment): void {
    if (this.isOver) return;
    this.missing.push(segment);
    this.awaitAnswer();
  }

  private awaitAnswer(): void {
    if (this.resending !== null || this.isOver) return;
    this.silentSinceUs = this.wire.kernel.nowUs;
    this.resendUs = RESEND_US;
    this.resendLater();
  }

  private resendLater(): void {
    const { kernel } = this.wire;
    const lane = this.there.from.lane + ARRIVAL_LANE_OFFSET;
    const dueUs = Math.min(kernel.nowUs + this.resendUs, this.silentSinceUs + GIVE_UP_US);
    this.resending = kernel.schedule(dueUs, mixInt(lane, dueUs), lane, kernel.cause, () => this.resend());
  }

  private resend(): void {
    const { wire, there, back, to } = this;
    const { kernel, routes } = wire;
    routes.refresh(there);
    routes.refresh(back);
    const arrives = !there.isBlocked && to.isReachable && !this.passage.isForgotten;
    if (!arrives || back.isBlocked) {
      if (kernel.nowUs - this.silentSinceUs >= GIVE_UP_US) {
        this.stop();
        this.from.lose("ETIMEDOUT");
        return;
      }
      this.resendUs = Math.min(this.resendUs * 2, RESEND_US_MAX);
      this.resendLater();
    } else this.resending = null;
    if (!arrives) return;
    const { missing } = this;
    this.missing = [];
    for (const segment of missing) this.carry(segment);
    // If the other side has forgotten the connection, the retransmission provokes a reset.
    if (missing.length === 0 && !to.isKnown) this.refuse();
  }
}

/** The size of the first part of a split write: from 1 to `length - 1`. */
function partOf(length: number, share: number): number {
  return 1 + Math.floor(share * (length - 1));
}
