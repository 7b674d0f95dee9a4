import { type Edges, adjacencyOf } from "./adjacency.ts";
import { type Cycle, CYCLE_ANOMALIES, type CycleAnomaly, type Order, ORDERS } from "./cycle.ts";
import { at, createColumn, push } from "./columns.ts";
import { findComponents } from "./components.ts";
import { bit, ON, ORDER_KINDS, RW, WR, WW } from "./dependency-graph.ts";
import { createPathFinder } from "./path-finder.ts";
import type { Component } from "./split-components.ts";

const SINGLE = 2;

/**
 * The number of edge visits after which the search for a shorter cycle stops, provided that it has found one.
 */
const STEPS_MAX = 20_000_000;

/**
 * Finds the cycles worth reporting in one component of the dependency graph. It first finds the most severe
 * cycle of data dependencies alone. Cycles that need session or real-time edges are added only if they are
 * more severe.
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
  readonly rank: number;
  readonly path: readonly number[];
}

function cycleOf({ origins }: Component, { rank, path }: Found, order: Order): Cycle {
  return {
    anomaly: CYCLE_ANOMALIES[rank] as CycleAnomaly,
    order,
    edges: path.map((edge) => origins[edge] as number),
  };
}

/** @param below only anomalies with a lower rank (more severe) are searched for */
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

/** Finds a short cycle with exactly one anti-dependency (G-single). */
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
    // `height` is a topological rank: outside cycles, every edge leads to a lower height. So the search can
    // skip nodes below the reader, which have no path to it.
    const floor = height[reader] as number;
    if (of[reader] === -1 && (height[writer] as number) < floor) continue;
    const isAbove = (node: number): boolean => (height[node] as number) >= floor;
    const path = finder.find(writer, reader, kinds, of[reader] === -1 ? isAbove : undefined);
    if (path !== null && (shortest === null || path.length + 1 < shortest.length)) shortest = [edge, ...path];
  }
  return shortest;
}

/**
 * Finds a cycle without two adjacent anti-dependencies. It searches a graph with two copies of each node, in
 * which an anti-dependency leads to the second copy, and no anti-dependency leaves that copy.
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
