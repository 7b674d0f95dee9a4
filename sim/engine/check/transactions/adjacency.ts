import { at, type Column } from "./columns.ts";

/**
 * An adjacency list in compressed form: the outgoing edges of node n are `edges[first[n]]` to
 * `edges[first[n + 1] - 1]`.
 */
export interface Adjacency {
  readonly nodeCount: number;
  readonly first: Int32Array;
  readonly edges: Int32Array;
}

export interface Edges {
  readonly nodeCount: number;
  readonly from: Column;
  readonly to: Column;
  readonly kind: Column;
}

export function adjacencyOf({ nodeCount, from }: Pick<Edges, "nodeCount" | "from">): Adjacency {
  const first = new Int32Array(nodeCount + 1);
  for (let edge = 0; edge < from.length; edge++) {
    const place = at(from, edge) + 1;
    first[place] = (first[place] as number) + 1;
  }
  for (let node = 0; node < nodeCount; node++) {
    first[node + 1] = (first[node + 1] as number) + (first[node] as number);
  }
  const edges = new Int32Array(from.length);
  const free = first.slice(0, nodeCount);
  for (let edge = 0; edge < from.length; edge++) {
    const node = at(from, edge);
    const place = free[node] as number;
    edges[place] = edge;
    free[node] = place + 1;
  }
  return { nodeCount, first, edges };
}
