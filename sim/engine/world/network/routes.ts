import type { Kernel } from "../../kernel/kernel.ts";
import { type Endpoint, Link } from "./link.ts";
import { type LinkCondition, LinkConditions } from "./link-conditions.ts";
import { linkSettings, type LinkSettings, type NetworkOptions } from "./network-settings.ts";
import { createPlaces, type Places } from "./places.ts";
import { Transit } from "./transit.ts";

/**
 * The links between machines, which messages and connections share. Each link is created when it is first
 * used, and picks up changed conditions when it is used next. A machine always reaches itself.
 *
 * This is a class so that the objects of all runs share one V8 hidden class; see `kernel.ts`.
 */
export class Routes {
  readonly endpoints: readonly Endpoint[];
  readonly transit: Transit;
  readonly places: Places;
  private readonly indexOf: ReadonlyMap<string, number>;
  private readonly settingsOf: (from: string, to: string) => LinkSettings;
  private readonly hasSlowLoopback: boolean;
  readonly conditions = new LinkConditions();
  /** The links, indexed by the sending machine's number (its `lane`) and then by the receiver's name. */
  private readonly links: (Map<string, Link> | undefined)[] = [];

  constructor(
    kernel: Kernel,
    endpoints: readonly Endpoint[],
    options: NetworkOptions,
    longJourneyMs: number,
  ) {
    const machines = endpoints.map(({ id }) => id);
    this.endpoints = endpoints;
    this.places = createPlaces(machines, options.zones);
    this.indexOf = new Map(machines.map((id, index) => [id, index]));
    this.settingsOf = linkSettings(machines, options);
    this.hasSlowLoopback = options.slowLoopback === true;
    this.transit = new Transit(kernel, this.conditions, longJourneyMs * 1000, options);
  }

  between(from: Endpoint, to: string): Link {
    const link = this.links[from.lane]?.get(to) ?? this.addLink(from, to);
    this.refresh(link);
    return link;
  }

  refresh(link: Link): void {
    if (link.conditionsVersion === this.conditions.version || link.from === link.to) return;
    this.conditions.apply(link);
  }

  impose(owner: object, condition: LinkCondition): void {
    this.conditions.impose(owner, condition);
    if (condition.bytesPerSecond !== undefined) this.transit.replan();
  }

  lift(owner: object): void {
    const lifted = this.conditions.lift(owner);
    if (lifted === undefined) return;
    if (lifted.delayFactor !== undefined || lifted.bytesPerSecond !== undefined) this.transit.replan();
    if (lifted.isClogged === true) this.transit.release();
  }

  private addLink(from: Endpoint, to: string): Link {
    const fromIndex = this.indexOf.get(from.id);
    const toIndex = this.indexOf.get(to);
    if (fromIndex === undefined || toIndex === undefined) {
      throw new RangeError(`${from.id} sent a message to "${to}", which is not in the cluster`);
    }
    const settings = from.id === to && !this.hasSlowLoopback ? LOOPBACK : this.settingsOf(from.id, to);
    const place = fromIndex * this.endpoints.length + toIndex;
    const link = new Link(from, this.endpoints[toIndex] as Endpoint, place, settings);
    (this.links[from.lane] ??= new Map()).set(to, link);
    return link;
  }
}

const LOOPBACK_MS = 0.03;

const LOOPBACK: LinkSettings = {
  sample: () => LOOPBACK_MS,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  corrupt: 0,
  bytesPerSecond: Infinity,
  queueBytes: Infinity,
};
