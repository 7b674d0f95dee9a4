import type { Cause } from "../../kernel/cause.ts";
import { type Chooser, site, type Site } from "../../kernel/choices.ts";
import type { Scheduled } from "../../kernel/kernel.ts";
import type { LinkSettings } from "./network-settings.ts";

/** A machine as the network sees it: the place where frames arrive. */
export interface Endpoint {
  readonly id: string;
  /** The number that tags this machine's events in the kernel. It is unique among the machines. */
  readonly lane: number;
  readonly isUp: boolean;
  /** True if the machine is down and its operating system does not respond either. */
  readonly isDark: boolean;
  /** When the machine's blocking sync ends. Data that its program writes now leaves only then. */
  readonly blockedUntilUs?: number;
  /** Messages to the machine leave no earlier than this, so that its late first start loses none. */
  readonly reachableFromUs?: number;
  receive(from: string, frame: Uint8Array): void;
  reset(peer: string): void;
}

const FLIGHTS_MAX_FIRST = 64;
/** An empty list that links share until they have a message in flight. It must never be modified. */
const NO_FLIGHTS: Flight[] = [];
const NO_HELD: Scheduled[] = [];

/** One direction between two machines. */
export class Link {
  readonly from: Endpoint;
  readonly to: Endpoint;
  /**
   * The link's index. Each operation or background task uses it as the key under which it counts the messages
   * that it has sent on this link.
   */
  readonly place: number;
  readonly settings: LinkSettings;
  readonly delaySite: Site;
  /**
   * The identifiers of this link's rarely used random choices, such as jitter. They are created lazily,
   * because most links of a large cluster never need them.
   */
  otherSites: OtherSites | null = null;

  /** The version of `LinkConditions` from which the following fields were computed. */
  conditionsVersion = -1;
  isBlocked = false;
  isClogged = false;
  loss = 0;
  duplicate = 0;
  reorder = 0;
  corrupt = 0;
  delayFactor = 1;
  addedUs = 0;
  /** The probability that a message gets an extra delay. `jitterUs` is the longest such delay. */
  jitter = 0;
  jitterUs = 0;
  /** The link's bandwidth, or Infinity if it is unlimited. */
  bytesPerSecond = Infinity;
  queueBytes = 0;

  /** When the last byte that was sent so far leaves the sender. This is later than now while bytes wait. */
  idleFromUs = 0;
  /** The latest arrival of an ordered message. The next ordered message must arrive later. */
  lastDueUs = 0;
  /** The quantile that determined the latency of the last message. */
  lastQuantile = 0;
  /**
   * The latest arrival time among the ordered messages whose arrival is final, because no fault can change it
   * any more.
   */
  lastSettledDueUs = 0;
  /**
   * Messages in flight whose arrival may still change with the conditions. Add to it with {@link addFlight}.
   */
  flights: Flight[] = NO_FLIGHTS;
  /** When `flights` reaches this length, the messages whose arrival time is final are removed from it. */
  flightsMax = FLIGHTS_MAX_FIRST;
  /**
   * The messages that a `clog` fault holds back, in the order of their arrival. Add to the list with
   * {@link addHeld}.
   */
  held: Scheduled[] = NO_HELD;

  constructor(from: Endpoint, to: Endpoint, place: number, settings: LinkSettings) {
    this.from = from;
    this.to = to;
    this.place = place;
    this.settings = settings;
    this.delaySite = site(`${linkLabel(from, to)}/delay`);
  }
}

type OtherSites = Readonly<ReturnType<typeof createOtherSites>>;

/** A message in flight that was sent while its link was slowed or had bytes queued. */
export interface Flight {
  readonly event: Scheduled;
  readonly isOrdered: boolean;
  /** The delay factor that was in force when the message's delay was computed. */
  readonly factor: number;
  /** When the message's last byte leaves the sender. */
  readonly leavesUs: number;
  /** The message's latency after it leaves, unless an earlier message holds it up. */
  readonly delayUs: number;
  /** For a duplicate, the arrival of the original, which comes first. */
  readonly first: Scheduled | null;
}

export function otherSitesOf(link: Link): OtherSites {
  link.otherSites ??= createOtherSites(linkLabel(link.from, link.to));
  return link.otherSites;
}

function createOtherSites(label: string) {
  return {
    loss: site(`${label}/loss`),
    duplicate: site(`${label}/duplicate`),
    reorder: site(`${label}/reorder`),
    copyDelay: site(`${label}/copy-delay`),
    jitter: site(`${label}/jitter`),
    reset: site(`${label}/reset`),
  };
}

export function addFlight(link: Link, flight: Flight): void {
  if (link.flights.length === 0) link.flights = [flight];
  else link.flights.push(flight);
}

export function addHeld(link: Link, event: Scheduled): void {
  if (link.held.length === 0) link.held = [event];
  else link.held.push(event);
}

export function jitterUsOf(link: Link, chooser: Chooser, cause: Cause, ordinal: number): number {
  if (link.jitter <= 0) return 0;
  const quantile = chooser.quantile(otherSitesOf(link).jitter, cause, ordinal);
  return (Math.max(0, quantile - (1 - link.jitter)) / link.jitter) * link.jitterUs;
}

/**
 * The name of a link, such as `net/n1>n2`. It is the prefix of the names of the link's random choices, such
 * as `net/n1>n2/delay`.
 */
export function linkLabel(from: Endpoint, to: Endpoint): string {
  return `net/${from.id}>${to.id}`;
}
