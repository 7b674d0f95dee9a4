import { type Column, createColumn, push } from "./columns.ts";
import type { Order } from "./cycle.ts";

/**
 * The kinds of dependency edge: write-write, write-read, read-write (anti-dependency), session order and
 * real-time order.
 */
export const WW = 0;
export const WR = 1;
export const RW = 2;
export const PROCESS = 3;
export const REALTIME = 4;
/**
 * The kind of an edge that leaves a junction. A junction is an auxiliary node that replaces many direct edges
 * between transactions, and the edge that enters it has their real kind.
 */
export const ON = 5;

export const bit = (kind: number): number => 1 << kind;
export const ALL_KINDS = 0xff;
export const ORDER_KINDS: Readonly<Record<Order, number>> = {
  none: 0,
  process: bit(PROCESS),
  realtime: bit(PROCESS) | bit(REALTIME),
};

/** A graph whose nodes are the transactions, followed by auxiliary junction nodes. */
export interface DependencyGraph {
  readonly transactionCount: number;
  nodeCount: number;
  readonly from: Column;
  readonly to: Column;
  readonly kind: Column;
  /** The key that caused each edge. */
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
 * Adds an anti-dependency from each reader to each writer other than itself. To avoid a quadratic number of
 * edges, large groups are connected through two chains of junctions: one reaches each prefix of the writers,
 * and the other each suffix.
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
