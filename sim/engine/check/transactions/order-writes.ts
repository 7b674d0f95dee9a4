import type { PlaceGraph } from "./place-graph.ts";
import type { Reachability } from "./reachability.ts";
import type { WritePair } from "./write-pairs.ts";

export interface Choice {
  readonly pair: WritePair;
  readonly isOneFirst: boolean;
}

/** An edge of the `PlaceGraph` that follows from choosing which of two writes comes first. */
export interface ChoiceEdge {
  readonly from: number;
  readonly to: number;
  /** The reader that must precede the later write, or null for the edge between the two writes. */
  readonly reader: number | null;
}

export type WriteOrder =
  | { readonly kind: "possible" }
  /** After the `forced` choices, both orders of the `conflict` pair create a cycle. */
  | { readonly kind: "impossible"; readonly forced: readonly Choice[]; readonly conflict: WritePair | null }
  | { readonly kind: "unknown" };

/** The edges that a choice implies: the earlier write and all its readers precede the later write. */
export function edgesOf({ readPlace, writePlace }: PlaceGraph, { pair, isOneFirst }: Choice): ChoiceEdge[] {
  const [earlier, later] = isOneFirst ? [pair.one, pair.other] : [pair.other, pair.one];
  return [
    { from: writePlace(earlier.writer), to: readPlace(later.writer), reader: null },
    ...earlier.readers
      .filter((reader) => reader !== later.writer)
      .map((reader) => ({ from: readPlace(reader), to: writePlace(later.writer), reader })),
  ];
}

/**
 * Searches for an order of all writes that creates no cycle. Constraint propagation fixes most pairs, and
 * backtracking decides the rest (Biswas and Enea 2019; Huang et al., PolySI, 2023).
 *
 * @param branchesMax the maximum number of backtracking branches
 */
export function orderWrites(
  places: PlaceGraph,
  pairs: readonly WritePair[],
  branchesMax: number,
): WriteOrder {
  let branches = 0;

  const isPossible = (reach: Reachability, choice: Choice): boolean =>
    edgesOf(places, choice).every(({ from, to }) => !reach.has(to, from));
  const choose = (reach: Reachability, choice: Choice): void => {
    for (const { from, to } of edgesOf(places, choice)) reach.add(from, to);
  };

  /**
   * Applies all forced choices. Returns the pairs that remain open, or a pair for which neither order is
   * possible.
   */
  function propagate(
    reach: Reachability,
    open: readonly WritePair[],
    forced: Choice[],
  ): readonly WritePair[] | WritePair {
    let left = open;
    for (;;) {
      const next: WritePair[] = [];
      for (const pair of left) {
        const canBeFirst = isPossible(reach, { pair, isOneFirst: true });
        const canBeSecond = isPossible(reach, { pair, isOneFirst: false });
        if (!canBeFirst && !canBeSecond) return pair;
        if (canBeFirst && canBeSecond) next.push(pair);
        else {
          const choice = { pair, isOneFirst: canBeFirst };
          choose(reach, choice);
          forced.push(choice);
        }
      }
      if (next.length === left.length) return next;
      left = next;
    }
  }

  /**
   * A fast greedy pass that decides each pair once, preferring its likely order. It succeeds if reads impose
   * few constraints.
   */
  function sweep(reach: Reachability, open: readonly WritePair[]): boolean {
    return open.every((pair) => {
      const likely = { pair, isOneFirst: pair.isOneLikelyFirst };
      const choice = isPossible(reach, likely) ? likely : { pair, isOneFirst: !pair.isOneLikelyFirst };
      if (choice !== likely && !isPossible(reach, choice)) return false;
      choose(reach, choice);
      return true;
    });
  }

  /** A slower greedy pass that propagates the consequences after each decision, without backtracking. */
  function guess(reach: Reachability, open: readonly WritePair[]): boolean {
    let left = open;
    while (left.length > 0) {
      const [pair, ...others] = left as [WritePair, ...WritePair[]];
      // Take the pair's likely order. Neither order creates a cycle yet, or constraint propagation would
      // already have decided this pair.
      choose(reach, { pair, isOneFirst: pair.isOneLikelyFirst });
      const next = propagate(reach, others, []);
      if (!Array.isArray(next)) return false;
      left = next as readonly WritePair[];
    }
    return true;
  }

  function search(reach: Reachability, open: readonly WritePair[]): WriteOrder["kind"] {
    if (sweep(reach.copy(), open) || guess(reach.copy(), open)) return "possible";
    const [pair] = open;
    if (pair === undefined) return "possible";
    if (++branches > branchesMax) return "unknown";
    let isUnknown = false;
    for (const isOneFirst of [pair.isOneLikelyFirst, !pair.isOneLikelyFirst]) {
      const tried = reach.copy();
      choose(tried, { pair, isOneFirst });
      const left = propagate(tried, open.slice(1), []);
      const result = Array.isArray(left) ? search(tried, left as readonly WritePair[]) : "impossible";
      if (result === "possible") return result;
      if (result === "unknown") isUnknown = true;
    }
    return isUnknown ? "unknown" : "impossible";
  }

  const forced: Choice[] = [];
  const left = propagate(places.reachability, pairs, forced);
  if (!Array.isArray(left)) return { kind: "impossible", forced, conflict: left as WritePair };
  const kind = search(places.reachability, left as readonly WritePair[]);
  return kind === "impossible" ? { kind, forced, conflict: null } : { kind };
}
