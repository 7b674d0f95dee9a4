import type { Atom } from "@phyxius/atom";
import { type CacheState, copyOf, withParts } from "../../base/state.ts";
import { type KnownIncarnation, NO_INCARNATIONS } from "../../base/messages.ts";
import { isEnd } from "./incarnation-numbers.ts";

/**
 * The latest incarnation of each node that this node has heard of. What a former incarnation confirmed may have been lost with
 * its memory, so a quorum counts a node's answer only while no newer incarnation of it is known.
 */
export interface Incarnations {
  /** All that are known by another number than 1; what every reply carries. The same array until something is learnt. */
  readonly restarted: readonly KnownIncarnation[];
  /** 1 for a node of which no other number is known. */
  latestOf(node: string): number;
  /** Whether anything was ever heard of the node. */
  isMet(node: string): boolean;
  /** The other nodes that were met in two incarnations. */
  seenRestarted(): readonly string[];
  /** Its connections were reset. */
  noteDown(node: string): void;
  /** It has lost all that it held, or will when it is back; neither it nor anybody else has reported a later incarnation. */
  isDown(node: string): boolean;
  /** The node speaks, in that incarnation. False when a later one is known: then it is over, and nobody listens to it. */
  hear(node: string, incarnation: number): boolean;
  /** True when it was news. */
  learn(node: string, incarnation: number): boolean;
  learnAll(known: readonly KnownIncarnation[]): void;
  /**
   * The list for a node that catches up: it does not find itself there if this node is sure that it has no earlier incarnation
   * than the present one. Whoever votes has asked all others before, and has been heard by them.
   */
  toldTo(node: string): readonly KnownIncarnation[];
  /**
   * Whatever nodes were whose incarnations were declared over is as good as never met.
   * @param isAll nobody remembers anything any more: nor is what all others were before
   */
  forgetEarlier(isAll: boolean): void;
  /** The node is silent, and everybody else goes on without it: if it lives it must begin another incarnation. */
  declareOver(node: string, end: number): void;
  /** Called when an incarnation has spoken for the first time, and when a node is down. */
  onChange(callback: () => void): void;
  /** Notified of a later incarnation of this node than the present one, which must then take a number above that: see `become`. */
  onOvertaken(callback: (later: number) => void): void;
  /**
   * The number of this node's own incarnation from now on. What it declared in the one that is over is taken back: nobody listened, and
   * the others may have gone on with whom it found silent.
   */
  become(incarnation: number): void;
  /** The node has no part in the cluster any more: what was known of it would be kept for ever. */
  forget(node: string): void;
}

/**
 * @param self whose own later incarnations `onOvertaken` reports
 * @param isSure false for a node that votes without having asked: so may others, of whom it never hears
 */
export function createIncarnations(
  state: Atom<CacheState>,
  members: ReadonlySet<string>,
  self: string | null = null,
  isSure = false,
): Incarnations {
  return new IncarnationTable(state, members, self, isSure);
}

/** A class, since it has a property that changes: as an accessor of a literal that would cost a shape for each node. */
class IncarnationTable implements Incarnations {
  restarted: readonly KnownIncarnation[];
  /** What was learnt last. */
  private learnt: readonly KnownIncarnation[] = NO_INCARNATIONS;
  private readonly state: Atom<CacheState>;
  private readonly members: ReadonlySet<string>;
  private readonly self: string | null;
  private readonly isSure: boolean;
  /** The same as in the state, where looking up takes longer. */
  private readonly latest: Map<string, number>;
  /** The incarnation in which each node was met first. */
  private readonly met: Map<string, number>;
  private readonly down = new Set<string>();
  /** The incarnations that this node has declared over, by node. */
  private readonly declared = new Map<string, { readonly incarnation: number; readonly end: number }>();
  private overtaken: ((later: number) => void) | null = null;
  private changed: (() => void) | null = null;

  constructor(state: Atom<CacheState>, members: ReadonlySet<string>, self: string | null, isSure: boolean) {
    this.isSure = isSure;
    const { incarnations } = state.deref();
    this.state = state;
    this.members = members;
    this.self = self;
    this.latest = new Map(incarnations);
    this.met = new Map(incarnations);
    this.restarted = list(state.deref());
  }

  latestOf(node: string): number {
    return this.latest.get(node) ?? 1;
  }

  isMet(node: string): boolean {
    return this.met.has(node);
  }

  seenRestarted(): readonly string[] {
    return [...this.met].flatMap(([node, first]) => {
      const latest = this.latestOf(node);
      return node !== this.self && latest > first && !isEnd(latest) ? [node] : [];
    });
  }

  noteDown(node: string): void {
    if (this.down.has(node)) return;
    this.down.add(node);
    this.changed?.();
  }

  isDown(node: string): boolean {
    return this.down.has(node);
  }

  hear(node: string, incarnation: number): boolean {
    const latest = this.latestOf(node);
    if (incarnation < latest) return false;
    const isNews = incarnation > latest || !this.met.has(node);
    if (incarnation > latest) this.learn(node, incarnation);
    else if (isNews) this.met.set(node, incarnation);
    if (this.down.size > 0) this.down.delete(node);
    if (isNews) this.changed?.();
    return true;
  }

  learn(node: string, incarnation: number): boolean {
    // A stranger's name is not remembered: what a node keeps of others must stay bounded.
    if (incarnation <= this.latestOf(node) || !this.members.has(node)) return false;
    if (node === this.self && this.overtaken !== null) this.overtaken(incarnation);
    else this.note(node, incarnation);
    return true;
  }

  declareOver(node: string, end: number): void {
    this.declared.set(node, { incarnation: this.latestOf(node), end });
    this.learn(node, end);
  }

  become(incarnation: number): void {
    for (const [node, { incarnation, end }] of this.declared)
      if (this.latestOf(node) === end) this.revive(node, incarnation);
    this.declared.clear();
    if (this.self !== null) this.note(this.self, incarnation);
  }

  forget(node: string): void {
    this.latest.delete(node);
    this.met.delete(node);
    this.down.delete(node);
    this.declared.delete(node);
    this.learnt = NO_INCARNATIONS;
    if (!this.state.deref().incarnations.has(node)) return;
    this.restarted = list(
      this.state.swap((current) => withParts(current, { incarnations: current.incarnations.delete(node) })),
    );
  }

  private revive(node: string, incarnation: number): void {
    this.latest.set(node, incarnation);
    this.down.delete(node);
    this.learnt = NO_INCARNATIONS;
    this.restarted = list(
      this.state.swap((current) => {
        const { incarnations } = current;
        // The first of incarnations that are counted is implied by its absence.
        return withParts(current, {
          incarnations: incarnation === 1 ? incarnations.delete(node) : incarnations.set(node, incarnation),
        });
      }),
    );
  }

  private note(node: string, incarnation: number): void {
    this.latest.set(node, incarnation);
    const isOver = isEnd(incarnation) && node !== this.self;
    if (!isOver && !this.met.has(node)) this.met.set(node, incarnation);
    const next = this.state.swap((current) => {
      const state = copyOf(current);
      state.incarnations = current.incarnations.set(node, incarnation);
      return state;
    });
    this.restarted = list(next);
    if (isOver) this.noteDown(node);
    else if (this.down.delete(node)) this.changed?.();
  }

  learnAll(known: readonly KnownIncarnation[]): void {
    if (known === this.learnt) return;
    let isAll = true;
    for (let index = 0; index < known.length; index++) {
      const entry = known[index] as KnownIncarnation;
      if (entry.incarnation > this.latestOf(entry.node))
        isAll = this.learn(entry.node, entry.incarnation) && isAll;
    }
    // A stranger may be a member when the same list comes again.
    if (isAll) this.learnt = known;
  }

  toldTo(node: string): readonly KnownIncarnation[] {
    const incarnation = this.latestOf(node);
    const others = this.restarted.filter((entry) => entry.node !== node);
    const isNew = this.isSure && (this.met.get(node) ?? incarnation) === incarnation;
    return isNew ? others : [...others, { node, incarnation }];
  }

  forgetEarlier(isAll: boolean): void {
    for (const node of this.met.keys()) {
      const latest = this.latestOf(node);
      if (isEnd(latest)) this.met.delete(node);
      else if (isAll) this.met.set(node, latest);
    }
  }

  onChange(callback: () => void): void {
    this.changed = callback;
  }

  onOvertaken(callback: (later: number) => void): void {
    this.overtaken = callback;
  }
}

function list({ incarnations }: CacheState): readonly KnownIncarnation[] {
  if (incarnations.size === 0) return NO_INCARNATIONS;
  const known: KnownIncarnation[] = [];
  incarnations.forEach((incarnation, node) => void known.push({ node, incarnation }));
  return known.sort((a, b) => (a.node < b.node ? -1 : 1));
}
