import type { Adjacency, Edges } from "./adjacency.ts";
import { at } from "./columns.ts";
import { ON } from "./dependency-graph.ts";

export interface PathFinder {
  /**
   * Finds a shortest path between two nodes, or a shortest cycle if they are the same. Returns null if there
   * is none. Edges that leave a helper node, which stands for no transaction, have length 0.
   * @param isOpen which nodes the path may use
   */
  find(from: number, to: number, kinds: number, isOpen?: (node: number) => boolean): number[] | null;
  readonly steps: number;
}

/** Creates a breadth-first search that reuses its arrays between calls. */
export function createPathFinder(
  { from: sources, to: targets, kind }: Edges,
  { nodeCount, first, edges }: Adjacency,
): PathFinder {
  const distance = new Int32Array(nodeCount);
  const cameBy = new Int32Array(nodeCount);
  const seenIn = new Int32Array(nodeCount);
  let search = 0;
  let steps = 0;

  function find(
    start: number,
    goal: number,
    kinds: number,
    isOpen?: (node: number) => boolean,
  ): number[] | null {
    search++;
    distance[start] = 0;
    seenIn[start] = search;
    let layer = [start];
    let last = -1;
    for (let length = 0; layer.length > 0 && last === -1; length++) {
      const next: number[] = [];
      // Edges of kind `ON`, which leave a helper node, have length 0. Their targets join the current layer,
      // so it grows during this loop.
      for (let place = 0; place < layer.length; place++) {
        const node = layer[place] as number;
        if (distance[node] !== length) continue;
        const end = first[node + 1] as number;
        for (let index = first[node] as number; index < end; index++) {
          const edge = edges[index] as number;
          const own = at(kind, edge);
          if (((1 << own) & kinds) === 0) continue;
          steps++;
          const target = at(targets, edge);
          if (target === goal) {
            if (last === -1 || own === ON) last = edge;
            continue;
          }
          const reached = own === ON ? length : length + 1;
          if (seenIn[target] === search && (distance[target] as number) <= reached) continue;
          if (isOpen !== undefined && !isOpen(target)) continue;
          seenIn[target] = search;
          distance[target] = reached;
          cameBy[target] = edge;
          (own === ON ? layer : next).push(target);
        }
      }
      layer = next;
    }
    if (last === -1) return null;
    const path = [last];
    for (let node = at(sources, last); node !== start; node = at(sources, path.at(-1) as number))
      path.push(cameBy[node] as number);
    return path.reverse();
  }

  return {
    find,
    get steps() {
      return steps;
    },
  };
}
