/**
 * Who begins a cluster, so that there are never two: see `docs/decisions/0026-founding.md`.
 *
 * A node that belongs to none looks for others. It takes part in founding only while it knows of nobody who might belong to one:
 * each address that it was given, or has heard of, leads to a node that is looking too, or to nobody at all. The first by name of
 * those who see each other offers to begin with all of them. Each who sees the same accepts, and accepts nothing else until the
 * offer is taken back, or whoever made it is gone. When all have accepted, it begins, and notifies the others.
 */
import { includes } from "../base/configuration.ts";
import type { Acceptance, NodeIncarnation, Notice, Offer } from "./notice.ts";

/** For so long nothing must have changed. Whoever knows this node, and runs, has called it by then: see `RETRY_MS_MAX`. */
export const SETTLE_MS = 500;
/** An offer that was not accepted by then is taken back. */
const OFFER_MS = 1000;

/** What the node sees of others. */
export interface Surroundings {
  /** Every other node that is linked, with its last notice; null for one that has not said anything yet. */
  readonly linked: ReadonlyMap<string, { readonly life: number; readonly notice: Notice | null }>;
  /** Whom it may not begin without, and why: addresses at which somebody may be, nodes that are not known to be gone. */
  readonly open: readonly string[];
  /** Whether that incarnation of a node is over. */
  readonly isOver: (incarnation: NodeIncarnation) => boolean;
}

export interface Founding {
  /** What to announce to others. */
  readonly offer: Offer | null;
  readonly accepted: Acceptance | null;
  /**
   * Takes the next step. Call it when something has changed, and every now and then.
   * @returns the founders, once it is this node's turn to begin
   */
  step(nowMs: number, around: Surroundings): readonly NodeIncarnation[] | null;
  /**
   * The founders of the cluster that a running node announces. A proposer that crashes before its announcement finds the cluster on
   * its disk, but not the founders. The others would then take themselves for members with lost disks, and wait for each other.
   * So they recognize the first configuration of the offer that they have accepted.
   */
  foundersOf(notice: Pick<Notice, "configuration" | "founders">): readonly NodeIncarnation[];
}

/** @param expected how many must be there */
export function createFounding(self: NodeIncarnation, expected: number): Founding {
  return new Founder(self, expected);
}

class Founder implements Founding {
  offer: Offer | null = null;
  accepted: Acceptance | null = null;
  private readonly self: NodeIncarnation;
  private readonly expected: number;
  /** The founders of the last accepted offer. They are kept when its proposer is gone. */
  private acceptedFounders: readonly NodeIncarnation[] = [];
  private offers = 0;
  private offeredMs = 0;
  private seen = "";
  private sinceMs = 0;

  constructor(self: NodeIncarnation, expected: number) {
    this.self = self;
    this.expected = expected;
  }

  step(nowMs: number, around: Surroundings): readonly NodeIncarnation[] | null {
    const { linked } = around;
    this.release(around);
    const founders = this.founders(around);
    const seen = founders === null ? "" : textOf(founders);
    if (seen !== this.seen) {
      this.seen = seen;
      this.sinceMs = nowMs;
    }
    if (this.offer !== null) {
      const { founders: asked, number } = this.offer;
      const others = asked.filter(({ name }) => name !== this.self.name);
      if (others.every((other) => this.hasAccepted(other, number, around))) return asked;
      if (nowMs - this.offeredMs >= OFFER_MS) {
        this.offer = null;
        this.sinceMs = nowMs;
      }
      return null;
    }
    if (founders === null || this.accepted !== null) return null;
    const [first] = founders as [NodeIncarnation];
    if (first.name !== this.self.name) {
      const offer = linked.get(first.name)?.notice?.offer ?? null;
      if (offer !== null && textOf(offer.founders) === seen) {
        this.accepted = { ...first, number: offer.number };
        this.acceptedFounders = founders;
      }
      return null;
    }
    if (founders.length < this.expected || nowMs - this.sinceMs < SETTLE_MS) return null;
    this.offer = { number: ++this.offers, founders };
    this.offeredMs = nowMs;
    return this.step(nowMs, around);
  }

  foundersOf({
    configuration,
    founders,
  }: Pick<Notice, "configuration" | "founders">): readonly NodeIncarnation[] {
    if (founders.length > 0 || configuration?.epoch !== 1) return founders;
    const { members } = configuration;
    const accepted = this.acceptedFounders;
    const isSame =
      members.length === accepted.length && accepted.every(({ name }) => includes(members, name));
    return isSame ? accepted : [];
  }

  /** All who look for a cluster, this node too, by name; null while somebody may belong to one. */
  private founders({ linked, open }: Surroundings): readonly NodeIncarnation[] | null {
    if (open.length > 0) return null;
    const found: NodeIncarnation[] = [this.self];
    for (const [name, { life, notice }] of linked) {
      if (notice?.stage !== "seeking") return null;
      found.push({ name, life });
    }
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  private hasAccepted({ name, life }: NodeIncarnation, number: number, { linked }: Surroundings): boolean {
    const other = linked.get(name);
    const accepted = other?.notice?.accepted ?? null;
    return (
      other?.life === life &&
      accepted?.name === this.self.name &&
      accepted.life === this.self.life &&
      accepted.number === number
    );
  }

  /** Silence is no release: whoever made the offer may have begun. */
  private release({ linked, isOver }: Surroundings): void {
    const { accepted } = this;
    if (accepted === null) return;
    const maker = linked.get(accepted.name);
    const isWithdrawn =
      maker?.life === accepted.life &&
      maker.notice !== null &&
      maker.notice.offer?.number !== accepted.number;
    if (isWithdrawn || isOver(accepted)) this.accepted = null;
  }
}

function textOf(founders: readonly NodeIncarnation[]): string {
  return founders.map(({ name, life }) => `${JSON.stringify(name)}@${life}`).join();
}
