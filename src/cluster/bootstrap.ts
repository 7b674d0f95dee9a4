/**
 * Decides which node founds a cluster, so that two are never founded. See `docs/decisions/0026-founding.md`.
 *
 * A node takes part in founding only if no node that it knows of might already belong to a cluster: every
 * address that it was given or has learned must lead to a node that is also seeking, or to no node at all.
 * Among the nodes that see each other, the one with the lowest name offers to found a cluster with all of
 * them. Each node that sees the same set accepts, and accepts no other offer until this one is withdrawn or
 * its proposer is gone. Once all have accepted, the proposer founds the cluster and notifies the others.
 */
import { includes } from "../base/configuration.ts";
import type { Acceptance, NodeIncarnation, Notice, Offer } from "./notice.ts";

/**
 * How long the set of founders must stay the same before a node offers to found a cluster. Any running node
 * that knows this one connects within `RETRY_MS_MAX`.
 */
export const SETTLE_MS = 500;
/** An offer that has not been accepted within this time is withdrawn. */
const OFFER_MS = 1000;

/** What a node that is looking for a cluster knows about other nodes. */
export interface FoundingView {
  /**
   * Each connected peer with its latest notice (its announced state), which is null until the peer has sent
   * one.
   */
  readonly linked: ReadonlyMap<string, { readonly life: number; readonly notice: Notice | null }>;
  /**
   * The reasons why founding must wait, such as addresses where a node may be running, or nodes not known to
   * be gone.
   */
  readonly open: readonly string[];
  readonly isOver: (incarnation: NodeIncarnation) => boolean;
}

export class Founding {
  /**
   * This node's own offer to found a cluster, or null. The node announces it to its peers, together with the
   * offer that it has accepted.
   */
  offer: Offer | null = null;
  accepted: Acceptance | null = null;
  private readonly self: NodeIncarnation;
  private readonly expected: number;
  /**
   * The founding members named in the last offer to form a cluster that this node accepted. The list is kept
   * even if the proposing node has stopped.
   */
  private acceptedFounders: readonly NodeIncarnation[] = [];
  private offers = 0;
  private offeredMs = 0;
  private seen = "";
  private sinceMs = 0;

  constructor(self: NodeIncarnation, expected: number) {
    this.self = self;
    this.expected = expected;
  }

  /**
   * Advances the founding protocol. Call it after each change, and periodically.
   * @returns the founders if this node must found the cluster now, and otherwise null
   */
  step(nowMs: number, view: FoundingView): readonly NodeIncarnation[] | null {
    const { linked } = view;
    this.release(view);
    const founders = this.founders(view);
    const seen = founders === null ? "" : textOf(founders);
    if (seen !== this.seen) {
      this.seen = seen;
      this.sinceMs = nowMs;
    }
    if (this.offer !== null) {
      const { founders: asked, number } = this.offer;
      const others = asked.filter(({ name }) => name !== this.self.name);
      if (others.every((other) => this.hasAccepted(other, number, view))) return asked;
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
    return this.step(nowMs, view);
  }

  /**
   * Returns the founders of the cluster that a running node announces. A proposer that crashes before
   * announcing recovers the cluster from its disk, but not the list of founders. The other founders would
   * then consider themselves members with lost disks, and wait for each other forever. To prevent that, they
   * recognize the first configuration of the offer that they accepted.
   */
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

  /**
   * Returns all seeking nodes including this one, sorted by name, or null while some node may belong to an
   * existing cluster.
   */
  private founders({ linked, open }: FoundingView): readonly NodeIncarnation[] | null {
    if (open.length > 0) return null;
    const found: NodeIncarnation[] = [this.self];
    for (const [name, { life, notice }] of linked) {
      if (notice?.stage !== "seeking") return null;
      found.push({ name, life });
    }
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  private hasAccepted({ name, life }: NodeIncarnation, number: number, { linked }: FoundingView): boolean {
    const other = linked.get(name);
    const accepted = other?.notice?.accepted ?? null;
    return (
      other?.life === life &&
      accepted?.name === this.self.name &&
      accepted.life === this.self.life &&
      accepted.number === number
    );
  }

  /**
   * Cancels this node's acceptance once the offer is withdrawn or its proposer has stopped. If the proposer
   * is merely silent, the acceptance stays, because it may have founded the cluster.
   */
  private release({ linked, isOver }: FoundingView): void {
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
