import { adjacencyOf, type Edges } from "./adjacency.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import { findComponents } from "./components.ts";
import { ALL_KINDS, type DependencyGraph } from "./dependency-graph.ts";

/** A subgraph with its own node numbers: first the transactions, then the junctions. */
export interface Component extends Edges {
  readonly key: Column;
  /** For each transaction node, its number in the whole graph. */
  readonly transactions: readonly number[];
  /** For each edge, its index in the whole graph. */
  readonly origins: readonly number[];
}

export function wholeGraph({ transactionCount, nodeCount, from, to, kind, key }: DependencyGraph): Component {
  const { length } = from;
  return {
    nodeCount,
    // Capture the columns' current length, so that edges added to the graph later are not included.
    from: { data: from.data, length },
    to: { data: to.data, length },
    kind: { data: kind.data, length },
    key: { data: key.data, length },
    transactions: Array.from({ length: transactionCount }, (_, transaction) => transaction),
    origins: Array.from({ length }, (_, edge) => edge),
  };
}

export interface SplitGraph {
  /** The strongly connected components that contain a cycle. Most graphs have none. */
  readonly components: readonly Component[];
  /** The component of each node; -1 for a node on no cycle. */
  readonly of: Int32Array;
}

export function splitComponents(graph: DependencyGraph): SplitGraph {
  const { count, of } = findComponents(graph, adjacencyOf(graph), ALL_KINDS);
  const components = Array.from({ length: count }, () => ({
    nodeCount: 0,
    from: createColumn(),
    to: createColumn(),
    kind: createColumn(),
    key: createColumn(),
    transactions: [] as number[],
    origins: [] as number[],
  }));
  if (count === 0) return { components, of };
  const numbers = new Int32Array(graph.nodeCount);
  for (let node = 0; node < graph.nodeCount; node++) {
    const component = components[of[node] as number];
    if (component === undefined) continue;
    numbers[node] = component.nodeCount++;
    if (node < graph.transactionCount) component.transactions.push(node);
  }
  for (let edge = 0; edge < graph.from.length; edge++) {
    const [from, to] = [at(graph.from, edge), at(graph.to, edge)];
    const component = of[from] === of[to] ? components[of[from] as number] : undefined;
    if (component === undefined) continue;
    push(component.from, numbers[from] as number);
    push(component.to, numbers[to] as number);
    push(component.kind, at(graph.kind, edge));
    push(component.key, at(graph.key, edge));
    component.origins.push(edge);
  }
  return { components, of };
}
