import type { Cause } from "../../kernel/cause.ts";
import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import type { TimeSpan } from "../../kernel/time-span.ts";
import { Cards } from "./cards.ts";
import { addFlight, addHeld, type Flight, type Link } from "./link.ts";
import type { LatencySampler } from "./latency.ts";
import type { LinkConditions } from "./link-conditions.ts";
import type { NetworkOptions } from "./network-settings.ts";
import { OrderedDelays } from "./ordered-delays.ts";

/**
 * Added to a machine's lane (the tag of its events) for arriving messages. A crash cancels the machine's
 * lane, but must not cancel messages in flight.
 */
export const ARRIVAL_LANE_OFFSET = 0x40000000;

/** Maps the lane of an event, which may include `ARRIVAL_LANE_OFFSET`, to the lane of its machine. */
export function machineLane(lane: number): number {
  return lane & (ARRIVAL_LANE_OFFSET - 1);
}

export interface Departure {
  /** The size that counts against the network cards. */
  readonly bytes: number;
  readonly quantile: number;
  /** Converts `quantile` to the message's latency in milliseconds. */
  readonly sample: LatencySampler;
  readonly extraUs: number;
  /** If true, the message keeps its order with the other ordered messages on its link. */
  readonly isOrdered: boolean;
  readonly tie: number;
  /** When the message's last byte leaves the sender. A time in the past means now. */
  readonly leavesUs: number;
  /** For a duplicate: the arrival of the original, which comes first. */
  readonly first: Scheduled | null;
  readonly cause: Cause;
  readonly arrive: () => void;
}

/**
 * Delays messages. It decides when each one arrives: by its latency, the order of the link, the queue of a
 * link with limited bandwidth, and changes of the conditions. {@link LinkCondition} defines the rules.
 */
export class Transit {
  readonly cards: Cards | null;
  private readonly orderedDelays: OrderedDelays | null;
  private readonly kernel: Kernel;
  private readonly conditions: LinkConditions;
  /** Links whose arrival times may still change, because they are slowed or have queued bytes. */
  private readonly unsettled = new Set<Link>();
  private readonly clogged = new Set<Link>();
  private readonly longUs: number;
  /** The send time of each message that was scheduled to take at least `longUs`. */
  private readonly late = new Map<Scheduled, number>();

  constructor(
    kernel: Kernel,
    conditions: LinkConditions,
    longUs: number,
    { card, statedLatency }: NetworkOptions,
  ) {
    this.cards = card === undefined ? null : new Cards(kernel, card.bytesPerSecond);
    this.orderedDelays =
      statedLatency === undefined ? null : new OrderedDelays(statedLatency === "closed-loop");
    this.kernel = kernel;
    this.conditions = conditions;
    this.longUs = longUs;
  }

  /**
   * Adds bytes to the queue of a link with limited bandwidth.
   *
   * @returns when the last of them leaves, or -1 if the queue is full
   */
  enqueue(link: Link, bytes: number, queueBytes = link.queueBytes): number {
    const { nowUs } = this.kernel;
    const bytesPerUs = link.bytesPerSecond / 1_000_000;
    this.unsettled.add(link);
    const isIdle = link.idleFromUs <= nowUs;
    if (!isIdle && (link.idleFromUs - nowUs) * bytesPerUs + bytes > queueBytes) return -1;
    link.idleFromUs = (isIdle ? nowUs : link.idleFromUs) + bytes / bytesPerUs;
    return link.idleFromUs;
  }

  /** @param isReassembled whether a connection restores the order after the arrival */
  depart(
    link: Link,
    { bytes, quantile, sample, extraUs, isOrdered, tie, leavesUs, first, cause, arrive }: Departure,
    isReassembled = false,
  ): Scheduled {
    const { kernel } = this;
    const { nowUs } = kernel;
    const { delayFactor } = link;
    const cards = link.from === link.to ? null : this.cards;
    const cardUs =
      cards === null ? 0 : Math.max(0, cards.send(link, bytes) - Math.max(nowUs, Math.ceil(leavesUs)));
    const latencyMs =
      this.orderedDelays !== null && (isOrdered || isReassembled)
        ? this.orderedDelays.nextMs(link, sample, quantile, Math.max(nowUs, leavesUs) + cardUs, cause)
        : sample(quantile);
    const delayUs = cardUs + Math.round((latencyMs + extraUs / 1000) * delayFactor * 1000) + link.addedUs;
    const isWaiting = leavesUs > nowUs;
    let dueUs = Math.max(isWaiting ? Math.ceil(leavesUs) : nowUs, link.to.reachableFromUs ?? 0) + delayUs;
    if (first !== null && dueUs <= first.due) dueUs = first.due + 1;
    if (isOrdered) {
      if (dueUs <= link.lastDueUs) dueUs = link.lastDueUs + 1;
      link.lastDueUs = dueUs;
    }
    const reach = cards === null ? arrive : this.throughCard(cards, link, bytes, arrive);
    const event = kernel.schedule(dueUs, tie, link.to.lane + ARRIVAL_LANE_OFFSET, cause, reach);
    this.noteJourney(nowUs, event);
    if (delayFactor > 1 || isWaiting) {
      this.watch(link, { event, isOrdered, factor: delayFactor, leavesUs, delayUs, first });
    } else if (isOrdered) link.lastSettledDueUs = dueUs;
    return event;
  }

  /** Wraps an arrival so that it waits for the receiver's card. Equal tie-breakers keep the queue's order. */
  private throughCard(cards: Cards, link: Link, bytes: number, arrive: () => void): () => void {
    const { kernel } = this;
    const sentUs = kernel.nowUs;
    return () => {
      const dueUs = cards.receive(link, bytes);
      this.noteJourney(
        sentUs,
        kernel.schedule(dueUs, 0, link.to.lane + ARRIVAL_LANE_OFFSET, kernel.cause, arrive),
      );
    };
  }

  noteJourney(fromUs: number, arrival: Scheduled): void {
    if (arrival.due - fromUs >= this.longUs) this.late.set(arrival, fromUs);
  }

  /**
   * The periods in which some message was in flight for at least `longUs`, in time order. Touching periods
   * are merged.
   */
  get longJourneys(): TimeSpan[] {
    const spans = [...this.late]
      .map(([{ due }, fromUs]) => ({ fromUs, untilUs: due }))
      // Check the length again, because `replan` may have made an arrival earlier.
      .filter(({ fromUs, untilUs }) => untilUs - fromUs >= this.longUs)
      .sort((a, b) => a.fromUs - b.fromUs);
    const merged: TimeSpan[] = [];
    for (const { fromUs, untilUs } of spans) {
      const last = merged.at(-1);
      if (last === undefined || last.untilUs < fromUs) merged.push({ fromUs, untilUs });
      else merged[merged.length - 1] = { fromUs: last.fromUs, untilUs: Math.max(last.untilUs, untilUs) };
    }
    return merged;
  }

  hold(link: Link, arrive: () => void): void {
    const { kernel } = this;
    // A negative tie-breaker delivers held messages before all other events that are due at the same moment,
    // one link after another.
    const tie = -1 - link.place;
    addHeld(link, kernel.schedule(Infinity, tie, link.to.lane + ARRIVAL_LANE_OFFSET, kernel.cause, arrive));
    this.clogged.add(link);
  }

  /** Delivers the held messages of links that are no longer clogged. Call it after lifting a clog. */
  release(): void {
    for (const link of this.clogged) {
      this.conditions.apply(link);
      if (link.isClogged) continue;
      this.clogged.delete(link);
      const { held } = link;
      link.held = [];
      for (const event of held) this.kernel.reschedule(event, this.kernel.nowUs);
    }
  }

  /**
   * Recomputes arrival times. Call it after lifting a delay factor, or after imposing or lifting a bandwidth
   * limit.
   */
  replan(): void {
    for (const link of this.unsettled) this.replanLink(link);
  }

  private watch(link: Link, flight: Flight): void {
    this.unsettled.add(link);
    addFlight(link, flight);
    if (link.flights.length < link.flightsMax) return;
    link.flights = this.stillUnsettled(link);
    link.flightsMax = Math.max(link.flightsMax, 2 * link.flights.length);
  }

  /** Returns the link's messages that are still in flight and whose arrival may still change. */
  private stillUnsettled(link: Link): Flight[] {
    return link.flights.filter((flight) => {
      if (flight.event.place < 0) return false;
      if (flight.factor > 1 || flight.leavesUs > this.kernel.nowUs) return true;
      settle(link, flight);
      return false;
    });
  }

  /**
   * Recomputes a link's arrival times: queued bytes leave at the current bandwidth, and messages in flight
   * travel at the current speed.
   */
  private replanLink(link: Link): void {
    const { kernel } = this;
    const { nowUs } = kernel;
    const bytesPerSecondBefore = link.bytesPerSecond;
    this.conditions.apply(link);
    const { delayFactor, bytesPerSecond } = link;
    const leavingAt = (leavesUs: number): number => {
      if (leavesUs <= nowUs || bytesPerSecond === Infinity) return Math.min(leavesUs, nowUs);
      return nowUs + (leavesUs - nowUs) * (bytesPerSecondBefore / bytesPerSecond);
    };

    const flights = this.stillUnsettled(link);
    flights.sort((a, b) => a.event.due - b.event.due || a.event.sequence - b.event.sequence);
    // Ordered messages must still arrive after the last message whose arrival time is final, because that one
    // was sent before them.
    let lastUs = Math.max(nowUs, link.lastSettledDueUs);
    link.flights = [];
    for (const flight of flights) {
      const { event, isOrdered, first } = flight;
      const ratio = Math.min(1, delayFactor / flight.factor);
      const wasWaiting = flight.leavesUs > nowUs;
      const leavesUs = leavingAt(flight.leavesUs);
      const delayUs = Math.round(flight.delayUs * ratio);
      let dueUs = wasWaiting
        ? Math.ceil(leavesUs) + delayUs
        : nowUs + Math.round((event.due - nowUs) * ratio);
      if (isOrdered) {
        dueUs = Math.max(dueUs, lastUs + 1);
        lastUs = dueUs;
      }
      if (first !== null && first.place >= 0) dueUs = Math.max(dueUs, first.due + 1);
      kernel.reschedule(event, dueUs);
      const replanned = { ...flight, factor: Math.min(flight.factor, delayFactor), leavesUs, delayUs };
      if (replanned.factor > 1 || leavesUs > nowUs) addFlight(link, replanned);
      else settle(link, replanned);
    }
    link.idleFromUs = leavingAt(link.idleFromUs);
    link.lastDueUs = lastUs;
    if (link.flights.length === 0 && link.idleFromUs <= nowUs) this.unsettled.delete(link);
  }
}

/** Marks an arrival as final. Later ordered messages must not be moved before it. */
function settle(link: Link, { event, isOrdered }: Flight): void {
  if (isOrdered) link.lastSettledDueUs = Math.max(link.lastSettledDueUs, event.due);
}
