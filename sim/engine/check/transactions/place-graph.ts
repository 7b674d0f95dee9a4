import { adjacencyOf, type Edges } from "./adjacency.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import { findComponents } from "./components.ts";
import { ALL_KINDS, bit, ON, ORDER_KINDS, RW, WR, WW } from "./dependency-graph.ts";
import type { Order } from "./cycle.ts";
import { createReachability, type Reachability } from "./reachability.ts";
import type { Component } from "./split-components.ts";

/**
 * At how many instants a transaction takes effect. A serializable one takes effect at one instant. Under
 * snapshot isolation it reads at one instant and writes at a later one, and no other transaction writes the
 * same keys in between. Dependencies then lead from a write instant to a read instant, and anti-dependencies
 * from a read instant to a write instant. So a cycle among instants is one without two adjacent
 * anti-dependencies (Cerone and Gotsman 2018).
 */
export type Instants = "one" | "two";

/** The dependency graph with one node ("place") for each instant at which a transaction reads or writes. */
export interface PlaceGraph extends Edges {
  readonly instants: Instants;
  readonly readPlace: (transaction: number) => number;
  readonly writePlace: (transaction: number) => number;
  /**
   * For each edge, its index in the dependency graph, or -1 for the edge from a transaction's reads to its
   * writes.
   */
  readonly origins: Column;
  readonly reachability: Reachability;
}

/** @returns null if the dependencies already have a cycle */
export function createPlaceGraph(component: Component, instants: Instants, order: Order): PlaceGraph | null {
  const { transactions, nodeCount, origins } = component;
  const count = transactions.length;
  const kinds = bit(WW) | bit(WR) | bit(RW) | bit(ON) | ORDER_KINDS[order];
  const perTransaction = instants === "one" ? 1 : 2;
  const junctionsFrom = perTransaction * count;
  const places = {
    nodeCount: junctionsFrom + nodeCount - count,
    from: createColumn(),
    to: createColumn(),
    kind: createColumn(),
    origins: createColumn(),
  };
  const add = (from: number, to: number, kind: number, origin: number): void => {
    push(places.from, from);
    push(places.to, to);
    push(places.kind, kind);
    push(places.origins, origin);
  };
  const placeOf = (node: number, isWrite: boolean): number => {
    if (node >= count) return junctionsFrom + node - count;
    return perTransaction * node + (isWrite ? perTransaction - 1 : 0);
  };
  if (instants === "two") for (let each = 0; each < count; each++) add(2 * each, 2 * each + 1, ON, -1);
  for (let edge = 0; edge < component.from.length; edge++) {
    const kind = at(component.kind, edge);
    if ((bit(kind) & kinds) === 0) continue;
    // `ON` edges pass through helper nodes of the graph. They have a key if they represent an
    // anti-dependency, and none if they represent real-time order.
    const isAnti = kind === RW || (kind === ON && at(component.key, edge) !== -1);
    add(
      placeOf(at(component.from, edge), !isAnti),
      placeOf(at(component.to, edge), isAnti),
      kind,
      origins[edge] as number,
    );
  }
  const reachability = reachabilityOf(places);
  if (reachability === null) return null;
  const numbers = new Map(transactions.map((transaction, number) => [transaction, number]));
  const numberOf = (transaction: number): number => numbers.get(transaction) as number;
  return {
    ...places,
    instants,
    readPlace: (transaction) => placeOf(numberOf(transaction), false),
    writePlace: (transaction) => placeOf(numberOf(transaction), true),
    reachability,
  };
}

function reachabilityOf(edges: Edges): Reachability | null {
  const adjacency = adjacencyOf(edges);
  const { count, height } = findComponents(edges, adjacency, ALL_KINDS);
  if (count > 0) return null;
  const { nodeCount, first } = adjacency;
  const width = Math.ceil(nodeCount / 32);
  const rows = new Int32Array(nodeCount * width);
  const byHeight = new Int32Array(nodeCount);
  for (let node = 0; node < nodeCount; node++) byHeight[height[node] as number] = node;
  // Visit nodes in reverse topological order, so that their successors' rows of the reachability matrix are
  // already complete.
  for (const node of byHeight) {
    const row = node * width;
    for (let index = first[node] as number; index < (first[node + 1] as number); index++) {
      const target = at(edges.to, adjacency.edges[index] as number);
      for (let word = 0; word < width; word++) {
        rows[row + word] = (rows[row + word] as number) | (rows[target * width + word] as number);
      }
      rows[row + (target >>> 5)] = (rows[row + (target >>> 5)] as number) | (1 << (target & 31));
    }
  }
  return createReachability(nodeCount, rows);
}
