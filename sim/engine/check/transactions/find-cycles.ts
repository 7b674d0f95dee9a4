import { type Edges, adjacencyOf } from "./adjacency.ts";
import { type Cycle, CYCLE_ANOMALIES, type CycleAnomaly, type Order, ORDERS } from "./cycle.ts";
import { at, createColumn, push } from "./columns.ts";
import { findComponents } from "./components.ts";
import { bit, ON, ORDER_KINDS, RW, WR, WW } from "./dependency-graph.ts";
import { createPathFinder } from "./path-finder.ts";
import type { Component } from "./split-components.ts";

const SINGLE = 2;

/** Edges that a search for the shortest cycle of one kind looks at, unless it has not found any yet. */
const STEPS_MAX = 20_000_000;

/**
 * The most informative cycles of a component: of all kinds the worst, and with the order of clients or of time only
 * those that are worse than what there is without.
 */
export function findCycles(component: Component): Cycle[] {
  const cycles: Cycle[] = [];
  let best = CYCLE_ANOMALIES.length;
  for (const order of ORDERS) {
    const kinds = ORDER_KINDS[order];
    const found = worstCycle(component, kinds, best);
    if (found === null) continue;
    best = found.rank;
    cycles.push(cycleOf(component, found, order));
    if (order !== "none" || found.rank >= SINGLE) continue;
    const single = singleCycle(component, kinds);
    if (single !== null) cycles.push(cycleOf(component, { rank: SINGLE, path: single }, order));
  }
  return cycles;
}

interface Found {
  /** The place of the anomaly in `CYCLE_ANOMALIES`. */
  readonly rank: number;
  /** The edges of the component that are the cycle. */
  readonly path: readonly number[];
}

function cycleOf({ origins }: Component, { rank, path }: Found, order: Order): Cycle {
  return {
    anomaly: CYCLE_ANOMALIES[rank] as CycleAnomaly,
    order,
    edges: path.map((edge) => origins[edge] as number),
  };
}

/** @param below finds only anomalies with a lower rank */
function worstCycle(component: Component, order: number, below: number): Found | null {
  const dependencies = bit(WW) | bit(WR) | bit(ON) | order;
  const searches: (() => readonly number[] | null)[] = [
    () => shortestCycle(component, bit(WW) | bit(ON) | order),
    () => shortestCycle(component, dependencies),
    () => singleCycle(component, order),
    () => nonadjacentCycle(component, dependencies | bit(RW)),
    () => shortestCycle(component, dependencies | bit(RW)),
  ];
  for (const [rank, search] of searches.slice(0, below).entries()) {
    const path = search();
    if (path !== null) return { rank, path };
  }
  return null;
}

function shortestCycle(edges: Edges, kinds: number): number[] | null {
  const adjacency = adjacencyOf(edges);
  const { count, of } = findComponents(edges, adjacency, kinds);
  if (count === 0) return null;
  const finder = createPathFinder(edges, adjacency);
  let shortest: number[] | null = null;
  for (let node = 0; node < edges.nodeCount; node++) {
    if (of[node] === -1) continue;
    if (shortest !== null && (shortest.length <= 2 || finder.steps > STEPS_MAX)) break;
    const own = of[node];
    const path = finder.find(node, node, kinds, (other) => of[other] === own);
    if (path !== null && (shortest === null || path.length < shortest.length)) shortest = path;
  }
  return shortest;
}

/** A cycle with exactly one anti-dependency. */
function singleCycle(component: Component, order: number): number[] | null {
  const kinds = bit(WW) | bit(WR) | bit(ON) | order;
  const adjacency = adjacencyOf(component);
  const { of, height } = findComponents(component, adjacency, kinds);
  const finder = createPathFinder(component, adjacency);
  let shortest: number[] | null = null;
  for (let edge = 0; edge < component.kind.length; edge++) {
    if (at(component.kind, edge) !== RW) continue;
    if (shortest !== null && (shortest.length <= 2 || finder.steps > STEPS_MAX)) break;
    const reader = at(component.from, edge);
    const writer = at(component.to, edge);
    // Without other cycles all paths lead down.
    const floor = height[reader] as number;
    if (of[reader] === -1 && (height[writer] as number) < floor) continue;
    const isAbove = (node: number): boolean => (height[node] as number) >= floor;
    const path = finder.find(writer, reader, kinds, of[reader] === -1 ? isAbove : undefined);
    if (path !== null && (shortest === null || path.length + 1 < shortest.length)) shortest = [edge, ...path];
  }
  return shortest;
}

/**
 * A cycle in which no two anti-dependencies follow each other: a cycle in a graph with two places for each node, of which
 * one can only be reached, and not be left, by an anti-dependency.
 */
function nonadjacentCycle({ nodeCount, from, to, kind }: Component, kinds: number): number[] | null {
  const doubled = {
    nodeCount: 2 * nodeCount,
    from: createColumn(),
    to: createColumn(),
    kind: createColumn(),
  };
  const origins: number[] = [];
  const add = (edge: number, after: number, then: number): void => {
    push(doubled.from, 2 * at(from, edge) + after);
    push(doubled.to, 2 * at(to, edge) + then);
    push(doubled.kind, at(kind, edge));
    origins.push(edge);
  };
  for (let edge = 0; edge < kind.length; edge++) {
    const own = at(kind, edge);
    add(edge, 0, own === RW ? 1 : 0);
    if (own !== RW) add(edge, 1, own === ON ? 1 : 0);
  }
  return shortestCycle(doubled, kinds)?.map((edge) => origins[edge] as number) ?? null;
}
