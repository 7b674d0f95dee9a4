import type { Atom } from "@phyxius/atom";
import { type CacheState, copyOf, withParts } from "../../base/state.ts";
import { type KnownIncarnation, NO_INCARNATIONS } from "../../base/messages.ts";
import { isEnd } from "./incarnation-numbers.ts";

/**
 * Tracks the latest known incarnation of each node. An earlier incarnation may have lost the writes that it
 * acknowledged, so a quorum counts a response only while no newer incarnation of its sender is known.
 */
export interface Incarnations {
  /**
   * The nodes whose incarnation is not 1. Every reply carries this list. The array is replaced only when it
   * changes.
   */
  readonly restarted: readonly KnownIncarnation[];
  /** Returns the node's latest known incarnation, which defaults to 1. */
  latestOf(node: string): number;
  /** Whether any incarnation of the node has been seen. */
  isMet(node: string): boolean;
  /** Returns the other nodes that have been seen in more than one incarnation. */
  seenRestarted(): readonly string[];
  /** Records that the connections to the node were reset. */
  noteDown(node: string): void;
  /**
   * Whether the node is known to have lost its in-memory state, or must discard it when it reconnects, and no
   * later incarnation has been reported.
   */
  isDown(node: string): boolean;
  /**
   * Records a message from this incarnation of the node. Returns false if a later one is known, so the
   * message must be ignored.
   */
  hear(node: string, incarnation: number): boolean;
  /** Records an incarnation of the node. Returns true if it is later than the known one. */
  learn(node: string, incarnation: number): boolean;
  learnAll(known: readonly KnownIncarnation[]): void;
  /**
   * Returns the known incarnations, to send to a node that is catching up. The list omits that node if it
   * certainly had no earlier incarnation. This node would have seen one, because a node contacts all others
   * before it votes.
   */
  toldTo(node: string): readonly KnownIncarnation[];
  /**
   * Treats the nodes that were declared dead as never seen.
   * @param isAll true if all data is lost; then the earlier incarnations of all other nodes are forgotten too
   */
  forgetEarlier(isAll: boolean): void;
  /** Declares an unresponsive node dead. If the node is in fact alive, it must start a new incarnation. */
  declareOver(node: string, end: number): void;
  /** Sets the callback for when an incarnation is first seen, or a node goes down. */
  onChange(callback: () => void): void;
  /**
   * Sets the callback for when a peer reports a later incarnation of this node, which must then `become` an
   * even later one.
   */
  onOvertaken(callback: (later: number) => void): void;
  /**
   * Sets this node's own incarnation. It also undoes the previous incarnation's `declareOver` calls, since
   * peers ignored them and may still work with the nodes that were declared dead.
   */
  become(incarnation: number): void;
  /** Discards all knowledge of a node that has left the cluster, to keep memory bounded. */
  forget(node: string): void;
}

/**
 * @param self this node, whose later incarnations `onOvertaken` reports
 * @param isSure false if nodes may vote without contacting all others first, so that an earlier incarnation
 * may have gone unseen
 */
export function createIncarnations(
  state: Atom<CacheState>,
  members: ReadonlySet<string>,
  self: string | null = null,
  isSure = false,
): Incarnations {
  return new IncarnationTable(state, members, self, isSure);
}

/** This is a class because a getter in an object literal would cost one V8 hidden class per node. */
class IncarnationTable implements Incarnations {
  restarted: readonly KnownIncarnation[];
  /** The last list passed to `learnAll`, so that a repeat can be skipped. */
  private learnt: readonly KnownIncarnation[] = NO_INCARNATIONS;
  private readonly state: Atom<CacheState>;
  private readonly members: ReadonlySet<string>;
  private readonly self: string | null;
  private readonly isSure: boolean;
  /** A copy of the map in the node's state, for faster lookups. */
  private readonly latest: Map<string, number>;
  /** The first incarnation seen of each node. */
  private readonly met: Map<string, number>;
  private readonly down = new Set<string>();
  /** The peers that this node has declared dead with `declareOver`, by node name. */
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
    // Ignore non-members, so that the memory used for other nodes stays bounded.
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
        // Incarnation 1 is the default, and has no entry.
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
    // Remember the list, so that it is skipped if it arrives again. Do not remember it if it named a
    // non-member, because that node may have joined by then.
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
