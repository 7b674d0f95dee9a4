import { type Column, createColumn, push } from "./columns.ts";
import type { Order } from "./cycle.ts";

/** Why one transaction comes before another. */
export const WW = 0;
export const WR = 1;
export const RW = 2;
export const PROCESS = 3;
export const REALTIME = 4;
/** Goes on from a junction, which stands for many edges of the kind that leads to it. */
export const ON = 5;

/** Several kinds together, a bit for each. */
export const bit = (kind: number): number => 1 << kind;
export const ALL_KINDS = 0xff;
export const ORDER_KINDS: Readonly<Record<Order, number>> = {
  none: 0,
  process: bit(PROCESS),
  realtime: bit(PROCESS) | bit(REALTIME),
};

/** Edges between transactions, and junctions, whose numbers follow those of the transactions. */
export interface DependencyGraph {
  readonly transactionCount: number;
  nodeCount: number;
  readonly from: Column;
  readonly to: Column;
  readonly kind: Column;
  /** The key that an edge is about. */
  readonly key: Column;
}

export function createGraph(transactionCount: number): DependencyGraph {
  const columns = { from: createColumn(), to: createColumn(), kind: createColumn(), key: createColumn() };
  return { transactionCount, nodeCount: transactionCount, ...columns };
}

export function addEdge(graph: DependencyGraph, from: number, to: number, kind: number, key: number): void {
  push(graph.from, from);
  push(graph.to, to);
  push(graph.kind, kind);
  push(graph.key, key);
}

const DIRECT_MAX = 64;

/**
 * An edge from each reader to each writer but itself. Of many it would be their product, so that junctions in two rows
 * stand between them: one leads to all writers up to a place, the other to all from it on.
 */
export function addAllBefore(
  graph: DependencyGraph,
  readers: readonly number[],
  writers: readonly number[],
  key: number,
): void {
  if (readers.length * writers.length <= DIRECT_MAX) {
    for (const reader of readers) {
      for (const writer of writers) if (reader !== writer) addEdge(graph, reader, writer, RW, key);
    }
    return;
  }
  const places = new Map(writers.map((writer, place) => [writer, place]));
  const upTo = graph.nodeCount;
  const fromOn = upTo + writers.length;
  graph.nodeCount += 2 * writers.length;
  writers.forEach((writer, place) => {
    addEdge(graph, upTo + place, writer, ON, key);
    addEdge(graph, fromOn + place, writer, ON, key);
    if (place === 0) return;
    addEdge(graph, upTo + place, upTo + place - 1, ON, key);
    addEdge(graph, fromOn + place - 1, fromOn + place, ON, key);
  });
  for (const reader of readers) {
    const own = places.get(reader) ?? writers.length;
    if (own > 0) addEdge(graph, reader, upTo + own - 1, RW, key);
    if (own < writers.length - 1) addEdge(graph, reader, fromOn + own + 1, RW, key);
  }
}
