import type { Cause } from "../../kernel/cause.ts";
import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import { mixInt } from "../../kernel/mix.ts";
import type { Journeys } from "../network/journeys.ts";
import { jitterUsOf, type Link, otherSitesOf } from "../network/link.ts";
import type { Routes } from "../network/routes.ts";
import { ARRIVALS } from "../network/transit.ts";

/** A piece of a connection under way. Either it arrives, or its sender misses an answer. */
export interface Packet {
  readonly cause: Cause;
  /** Identifies its choices on the link within its cause. */
  readonly ordinal: number;
  readonly size: number;
  /** It leaves no earlier. */
  readonly heldUntilUs?: number;
  readonly arrive: () => void;
  readonly lose: () => void;
  /** Called when it is time to repeat it after a random loss. Without it, the packet is sent as before. */
  readonly repeat?: () => void;
  /** When it was first sent. */
  sentUs?: number;
  /** Chosen when the packet is first sent, and kept when it is repeated. */
  luck?: Luck;
}

interface Luck {
  /** The quantile of the link's latency. */
  readonly quantile: number;
  /** How much longer it takes than others. */
  readonly lateUs: number;
  /** How often it was lost at random, and how probable it was that none of its repetitions arrives. */
  losses: number;
  lossShare: number;
  /** One quantile decides on all repetitions: the probability of at least n losses is loss^n. Drawn when first needed. */
  lossQuantile?: number;
}

/**
 * When a packet without an answer is repeated: the first interval, and the longest. Each interval is twice as
 * long as the one before.
 */
export const RESEND_US = 200_000;
export const RESEND_US_MAX = 120_000_000;

/** After this many losses in a row, the next packet counts as delivered. */
const LOSSES_MAX = 10;

/**
 * Carries packets over the same links as messages and under the same conditions, but as TCP does: random
 * losses only delay data, duplicates and changes of the order do not show, and a queue for bandwidth never
 * overflows.
 */
export class Wire {
  readonly kernel: Kernel;
  readonly routes: Routes;
  private readonly journeys: Journeys | null;

  constructor(kernel: Kernel, routes: Routes, journeys: Journeys | null) {
    this.kernel = kernel;
    this.routes = routes;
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
    const luck = (packet.luck ??= {
      quantile: chooser.quantile(link.delaySite, cause, ordinal),
      lateUs: jitterUsOf(link, chooser, cause, ordinal),
      losses: 0,
      lossShare: 1,
    });
    const tie = mixInt(mixInt(link.delaySite.hash, cause.hash), ordinal);
    if (this.isLost(link, packet, luck)) {
      const dueUs = nowUs + RESEND_US * (1 << luck.losses++);
      const repeat = packet.repeat ?? (() => void this.send(link, packet));
      this.kernel.schedule(dueUs, tie, link.from.lane + ARRIVALS, cause, repeat);
      return null;
    }
    const awayUs = this.journeys?.extraUs(link.from.id, link.to.id, chooser, cause) ?? 0;
    const blockedUs =
      size === 0 ? 0 : Math.max(nowUs, link.from.blockedUntilUs ?? 0, packet.heldUntilUs ?? 0) - nowUs;
    const arrival = transit.depart(link, {
      quantile: luck.quantile,
      sample: link.settings.sample,
      extraUs: awayUs + (luck.lateUs + blockedUs) / link.delayFactor,
      isOrdered: false,
      tie,
      leavesUs: isNarrow ? transit.enqueue(link, size, Infinity) : 0,
      first: null,
      cause,
      arrive: () => this.arrive(link, packet),
    });
    if (sentUs < nowUs) transit.noteJourney(sentUs, arrival);
    return arrival;
  }

  private isLost(link: Link, { cause, ordinal }: Packet, luck: Luck): boolean {
    if (link.loss <= 0 || luck.losses === LOSSES_MAX) return false;
    luck.lossShare *= link.loss;
    luck.lossQuantile ??= this.kernel.chooser.quantile(otherSitesOf(link).loss, cause, ordinal);
    return luck.lossQuantile >= 1 - luck.lossShare;
  }

  private arrive(link: Link, packet: Packet): void {
    this.routes.refresh(link);
    if (link.isBlocked) packet.lose();
    else if (link.isClogged) this.routes.transit.hold(link, () => this.arrive(link, packet));
    else packet.arrive();
  }
}
