import type { Adjacency, Edges } from "./adjacency.ts";
import { at } from "./columns.ts";

/** The strongly connected components that contain a cycle. */
export interface Components {
  readonly count: number;
  /** The component of each node, from 0; -1 for a node that is on no cycle. */
  readonly of: Int32Array;
  /** A reverse topological rank for each node: every edge that is not on a cycle leads to a lower height. */
  readonly height: Int32Array;
}

const UNSEEN = 0;

/**
 * Finds strongly connected components with an iterative form of Tarjan's algorithm (1972). The graph has no
 * self-loops, so only components with several nodes have cycles.
 *
 * @param kinds a bit mask of the edge kinds to follow
 */
export function findComponents(
  { to, kind }: Edges,
  { nodeCount, first, edges }: Adjacency,
  kinds: number,
): Components {
  const of = new Int32Array(nodeCount).fill(-1);
  const number = new Int32Array(nodeCount);
  const low = new Int32Array(nodeCount);
  const isOpen = new Uint8Array(nodeCount);
  const nextEdge = first.slice(0, nodeCount);
  const open = new Int32Array(nodeCount);
  const path = new Int32Array(nodeCount);
  const height = new Int32Array(nodeCount);
  let [openCount, pathLength, seenCount, closedCount, count] = [0, 0, 0, 0, 0];

  function enter(node: number): void {
    number[node] = low[node] = ++seenCount;
    isOpen[node] = 1;
    open[openCount++] = node;
    path[pathLength++] = node;
  }

  function close(node: number): void {
    const isAlone = open[openCount - 1] === node;
    let member: number;
    do {
      member = open[--openCount] as number;
      isOpen[member] = 0;
      height[member] = closedCount++;
      if (!isAlone) of[member] = count;
    } while (member !== node);
    if (!isAlone) count++;
  }

  for (let root = 0; root < nodeCount; root++) {
    if (number[root] !== UNSEEN) continue;
    enter(root);
    while (pathLength > 0) {
      const node = path[pathLength - 1] as number;
      const end = first[node + 1] as number;
      let place = nextEdge[node] as number;
      let entered = -1;
      for (; place < end && entered === -1; place++) {
        const edge = edges[place] as number;
        if (((1 << at(kind, edge)) & kinds) === 0) continue;
        const target = at(to, edge);
        if (number[target] === UNSEEN) entered = target;
        else if (isOpen[target] === 1) low[node] = Math.min(low[node] as number, number[target] as number);
      }
      nextEdge[node] = place;
      if (entered !== -1) {
        enter(entered);
        continue;
      }
      pathLength--;
      if (low[node] === number[node]) close(node);
      if (pathLength > 0) {
        const parent = path[pathLength - 1] as number;
        low[parent] = Math.min(low[parent] as number, low[node] as number);
      }
    }
  }
  return { count, of, height };
}
