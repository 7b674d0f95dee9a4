import type { Nodes } from "./other-nodes.ts";

interface Part {
  stop(): void;
}

/**
 * For each node and factory function: the part that the node's servers share, and how many servers use it.
 */
const inUse = new WeakMap<Nodes, Map<unknown, { readonly part: Part; servers: number }>>();

/**
 * Shares one part among all servers of a node. This is needed because peers send each request once per node,
 * not per server.
 *
 * @param create creates the part for the first server. The part is stopped when the last server stops.
 */
export function sharedPerNode<Made extends Part, Owner extends Nodes, More extends unknown[]>(
  nodes: Owner,
  create: (nodes: Owner, ...more: More) => Made,
  ...more: More
): Made {
  const parts = inUse.get(nodes) ?? new Map<unknown, { readonly part: Part; servers: number }>();
  inUse.set(nodes, parts);
  const shared = parts.get(create) ?? { part: create(nodes, ...more), servers: 0 };
  parts.set(create, shared);
  shared.servers++;
  let isStopped = false;
  return {
    ...(shared.part as Made),
    stop() {
      // Stopping a server twice must not decrement the reference count twice.
      if (isStopped) return;
      isStopped = true;
      if (--shared.servers > 0) return;
      parts.delete(create);
      shared.part.stop();
    },
  };
}
