import { adjacencyOf } from "./adjacency.ts";
import { at, push } from "./columns.ts";
import { type Cycle, type CycleAnomaly, type Order, ORDERS } from "./cycle.ts";
import { addEdge, ALL_KINDS, type DependencyGraph, RW, WW } from "./dependency-graph.ts";
import { type Choice, type ChoiceEdge, edgesOf, orderWrites } from "./order-writes.ts";
import { createPathFinder } from "./path-finder.ts";
import { createPlaceGraph, type Instants, type PlaceGraph } from "./place-graph.ts";
import type { Component } from "./split-components.ts";
import type { WritePair } from "./write-pairs.ts";
import type { Evidence } from "./evidence.ts";

export interface LinkedTransactions {
  readonly evidence: Evidence;
  readonly graph: DependencyGraph;
}

/** An anomaly in which every possible order of the writes creates a cycle. */
export interface WriteOrderFlaw extends Pick<Cycle, "anomaly" | "order"> {
  /**
   * The cycle for each order of one conflicting pair of writes. Empty if no single pair shows the anomaly.
   */
  readonly cases: readonly FlawCase[];
  /**
   * The forced write orders that the cases rely on, each with the cycle that the opposite order would create.
   */
  readonly inferences: readonly FlawCase[];
  /** The subset of transactions in which the flaw was found, if it was not the whole log. */
  readonly within?: LinkedTransactions;
}

/** An order of two writes, and the graph edges of the cycle that it creates. */
export interface FlawCase {
  readonly choice: Choice;
  readonly edges: readonly number[];
}

export interface WriteOrderFlaws {
  readonly flaws: readonly WriteOrderFlaw[];
  /** The levels for which the search was too large to finish. */
  readonly undecided: readonly Level[];
}

export const MILDEST: Readonly<Record<Instants, CycleAnomaly>> = {
  one: "G2-item",
  two: "G-nonadjacent-item",
};
/**
 * The maximum number of backtracking branches. Each takes time in proportion to the number of write pairs, so
 * more pairs get fewer.
 */
const branchesMax = (pairCount: number): number =>
  Math.max(10, Math.min(1000, Math.floor(40_000 / (pairCount + 1))));

export type Level = Pick<Cycle, "anomaly" | "order">;

/**
 * Finds the isolation levels that no order of the writes satisfies.
 *
 * @param component the subgraph that contains the writes
 * @param isBroken whether a level is already known to be violated
 */
export function findWriteOrderFlaws(
  graph: DependencyGraph,
  component: Component,
  pairs: readonly WritePair[],
  isBroken: (level: Level) => boolean,
): WriteOrderFlaws {
  const flaws: WriteOrderFlaw[] = [];
  const undecided: Level[] = [];
  const strictest = createPlaceGraph(component, "one", "realtime");
  // An order that satisfies the strictest level satisfies all others.
  if (strictest !== null && orderWrites(strictest, pairs, branchesMax(pairs.length)).kind === "possible")
    return { flaws, undecided };
  for (const order of ORDERS) {
    for (const instants of ["two", "one"] as const) {
      const level = { anomaly: MILDEST[instants], order };
      if (isBroken(level) || flaws.some((flaw) => isImplied(flaw, level))) continue;
      const places = createPlaceGraph(component, instants, order);
      if (places === null) continue;
      const result = orderWrites(places, pairs, branchesMax(pairs.length));
      if (result.kind === "unknown") undecided.push(level);
      if (result.kind === "impossible")
        flaws.push(explainFlaw(graph, places, order, result.forced, result.conflict));
    }
  }
  return { flaws, undecided };
}

/**
 * Like `findWriteOrderFlaws`, for appends that no read returned. Their order matters only to snapshot
 * isolation, and only if the graph has cycles, since otherwise they can follow a topological order.
 *
 * @param pairsOf computes the pairs of such appends on demand, or returns null if there are too many
 */
export function findAppendOrderFlaws(
  graph: DependencyGraph,
  component: Component,
  pairsOf: () => readonly WritePair[] | null,
  isBroken: (level: Level) => boolean,
): WriteOrderFlaws {
  const open = ORDERS.map((order): Level => ({ anomaly: "G-nonadjacent-item", order })).filter(
    (level) => isBroken({ anomaly: "G2-item", order: level.order }) && !isBroken(level),
  );
  const pairs = open.length === 0 ? [] : pairsOf();
  if (pairs === null) return { flaws: [], undecided: open };
  if (pairs.length === 0) return { flaws: [], undecided: [] };
  const isSettled = (level: Level): boolean =>
    isBroken(level) || !isBroken({ anomaly: "G2-item", order: level.order });
  return findWriteOrderFlaws(graph, component, pairs, isSettled);
}

/** Whether a history that violates the level `flaw` also violates `level`. */
export function isImplied(flaw: Level, level: Level): boolean {
  const isWorse = flaw.anomaly !== "G2-item" || level.anomaly === "G2-item";
  return isWorse && ORDERS.indexOf(flaw.order) <= ORDERS.indexOf(level.order);
}

/**
 * Finds the cycle for each order of the conflicting pair, and the cycles that forced the choices those depend
 * on.
 */
function explainFlaw(
  graph: DependencyGraph,
  places: PlaceGraph,
  order: Order,
  forced: readonly Choice[],
  conflict: WritePair | null,
): WriteOrderFlaw {
  const { instants } = places;
  if (conflict === null) return { anomaly: MILDEST[instants], order, cases: [], inferences: [] };
  /**
   * For each write order in `forced`, the number of edges that the graph had before that order's edges were
   * added.
   */
  const lengths: number[] = [];
  const choices = new Map<number, number>();
  for (const [place, choice] of forced.entries()) {
    lengths.push(places.from.length);
    for (const edge of edgesOf(places, choice)) {
      const own = addChoiceEdge(graph, choice, edge);
      choices.set(own, place);
      push(places.from, edge.from);
      push(places.to, edge.to);
      push(places.kind, edge.reader === null ? WW : RW);
      push(places.origins, own);
    }
  }
  const caseOf = (choice: Choice, length: number): FlawCase => {
    const known = cut(places, length);
    const finder = createPathFinder(known, adjacencyOf(known));
    for (const edge of edgesOf(places, choice)) {
      const path = finder.find(edge.to, edge.from, ALL_KINDS);
      if (path === null) continue;
      const origins = path.map((each) => at(places.origins, each)).filter((origin) => origin !== -1);
      return { choice, edges: [addChoiceEdge(graph, choice, edge), ...origins] };
    }
    return { choice, edges: [] };
  };
  const cases = [true, false].map((isOneFirst) => caseOf({ pair: conflict, isOneFirst }, places.from.length));
  const inferences = new Map<number, FlawCase>();
  const pending = cases.flatMap(({ edges }) => edges);
  for (let edge = pending.pop(); edge !== undefined; edge = pending.pop()) {
    const place = choices.get(edge);
    if (place === undefined || inferences.has(place)) continue;
    const { pair, isOneFirst } = forced[place] as Choice;
    const inference = caseOf({ pair, isOneFirst: !isOneFirst }, lengths[place] as number);
    inferences.set(place, inference);
    pending.push(...inference.edges);
  }
  const all = [...cases, ...inferences.values()];
  const isSingle = all.every(({ edges }) => edges.filter((edge) => at(graph.kind, edge) === RW).length <= 1);
  return {
    anomaly: instants === "two" && isSingle ? "G-single-item" : MILDEST[instants],
    order,
    cases,
    inferences: [...inferences].sort(([a], [b]) => a - b).map(([, inference]) => inference),
  };
}

function addChoiceEdge(graph: DependencyGraph, { pair, isOneFirst }: Choice, { reader }: ChoiceEdge): number {
  const [earlier, later] = isOneFirst ? [pair.one, pair.other] : [pair.other, pair.one];
  addEdge(graph, reader ?? earlier.writer, later.writer, reader === null ? WW : RW, pair.key);
  return graph.from.length - 1;
}

function cut({ nodeCount, from, to, kind }: PlaceGraph, length: number) {
  return { nodeCount, from: { ...from, length }, to: { ...to, length }, kind: { ...kind, length } };
}
