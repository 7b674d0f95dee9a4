import type { Cause } from "../../kernel/cause.ts";
import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import { mixInt } from "../../kernel/mix.ts";
import type { Journeys } from "../network/journeys.ts";
import { jitterUsOf, type Link, otherSitesOf } from "../network/link.ts";
import { isHolding, type MessageHold } from "../network/message-hold.ts";
import type { Routes } from "../network/routes.ts";
import { ARRIVAL_LANE_OFFSET } from "../network/transit.ts";
import { Corruption } from "../network/corruption.ts";
import { SocketImpairments } from "./impairments.ts";

/** A TCP segment in flight. Either `arrive` or `lose` is called for it. */
export interface Packet {
  readonly cause: Cause;
  /**
   * A sequence number among the packets with the same `cause` on this link. It identifies the packet's random
   * choices.
   */
  readonly ordinal: number;
  readonly size: number;
  /** The earliest time at which the packet may leave. */
  readonly heldUntilUs?: number;
  readonly holds?: readonly MessageHold[] | undefined;
  readonly arrive: () => void;
  readonly lose: () => void;
  /** Called to retransmit the packet after a random loss. By default it is simply sent again. */
  readonly repeat?: () => void;
  sentUs?: number;
  /** The packet's random choices, which are drawn when it is first sent and kept for retransmissions. */
  choices?: PacketChoices;
}

interface PacketChoices {
  readonly quantile: number;
  readonly lateUs: number;
  /**
   * How often the packet has been lost at random. `lossShare` is the probability of that many losses in a
   * row.
   */
  losses: number;
  lossShare: number;
  /**
   * One random number that decides all retransmissions of the packet: it is lost at least n times with
   * probability loss^n. Drawn when first needed.
   */
  lossQuantile?: number;
}

/** The first and the longest retransmission interval. The interval doubles after each attempt. */
export const RESEND_US = 200_000;
export const RESEND_US_MAX = 120_000_000;

/** After this many losses in a row, the next packet counts as delivered. */
const LOSSES_MAX = 10;

/**
 * Carries packets over the same links and under the same conditions as messages, but as TCP does: random
 * losses only delay data, duplication and reordering are invisible, and a bandwidth queue never overflows.
 */
export class Wire {
  readonly kernel: Kernel;
  readonly routes: Routes;
  readonly corruption: Corruption;
  readonly impairments = new SocketImpairments();
  /**
   * Whether one read returns several waiting writes. Only scripts set this, so that saved plans replay
   * unchanged.
   */
  mergesReads = false;
  private readonly journeys: Journeys | null;

  constructor(kernel: Kernel, routes: Routes, journeys: Journeys | null) {
    this.kernel = kernel;
    this.routes = routes;
    this.corruption = new Corruption(kernel);
    this.journeys = journeys;
  }

  /** @returns the scheduled arrival, or null if the packet is lost */
  send(link: Link, packet: Packet): Scheduled | null {
    const { chooser, nowUs } = this.kernel;
    const { transit } = this.routes;
    const { cause, ordinal, size } = packet;
    const sentUs = (packet.sentUs ??= nowUs);
    this.routes.refresh(link);
    if (link.isBlocked) {
      packet.lose();
      return null;
    }
    const isNarrow = link.bytesPerSecond !== Infinity && size > 0;
    const choices = (packet.choices ??= {
      quantile: chooser.quantile(link.delaySite, cause, ordinal),
      lateUs: jitterUsOf(link, chooser, cause, ordinal),
      losses: 0,
      lossShare: 1,
    });
    const tie = mixInt(mixInt(link.delaySite.hash, cause.hash), ordinal);
    if (this.isLost(link, packet, choices)) {
      const dueUs = nowUs + RESEND_US * (1 << choices.losses++);
      const repeat = packet.repeat ?? (() => void this.send(link, packet));
      this.kernel.schedule(dueUs, tie, link.from.lane + ARRIVAL_LANE_OFFSET, cause, repeat);
      return null;
    }
    const awayUs = this.journeys?.extraUs(link.from.id, link.to.id, chooser, cause) ?? 0;
    const blockedUs =
      size === 0 ? 0 : Math.max(nowUs, link.from.blockedUntilUs ?? 0, packet.heldUntilUs ?? 0) - nowUs;
    const arrival = transit.depart(
      link,
      {
        bytes: size,
        quantile: choices.quantile,
        sample: link.settings.sample,
        extraUs: awayUs + (choices.lateUs + blockedUs) / link.delayFactor,
        isOrdered: false,
        tie,
        leavesUs: isNarrow ? transit.enqueue(link, size, Infinity) : 0,
        first: null,
        cause,
        arrive: () => this.arrive(link, packet),
      },
      size > 0,
    );
    if (sentUs < nowUs) transit.noteJourney(sentUs, arrival);
    return arrival;
  }

  private isLost(link: Link, { cause, ordinal }: Packet, choices: PacketChoices): boolean {
    if (link.loss <= 0 || choices.losses === LOSSES_MAX) return false;
    choices.lossShare *= link.loss;
    choices.lossQuantile ??= this.kernel.chooser.quantile(otherSitesOf(link).loss, cause, ordinal);
    return choices.lossQuantile >= 1 - choices.lossShare;
  }

  private arrive(link: Link, packet: Packet): void {
    this.routes.refresh(link);
    const hold = packet.holds?.find(isHolding);
    if (hold !== undefined) hold.keep(link, () => this.arrive(link, packet));
    else if (link.isBlocked) packet.lose();
    else if (link.isClogged) this.routes.transit.hold(link, () => this.arrive(link, packet));
    else packet.arrive();
  }
}
