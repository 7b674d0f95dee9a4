import type { Nodes } from "./other-nodes.ts";

interface Part {
  stop(): void;
}

/** By node and by what makes them: the parts that its servers have in common, and how many servers use each. */
const inUse = new WeakMap<Nodes, Map<unknown, { readonly part: Part; servers: number }>>();

/**
 * What the servers of one node have in common, since other nodes ask each node once.
 *
 * @param create makes it for the first of them; it stops with the last one
 */
export function inCommon<Made extends Part, Owner extends Nodes, More extends unknown[]>(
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
      // Whoever stops a server twice takes nothing from the others.
      if (isStopped) return;
      isStopped = true;
      if (--shared.servers > 0) return;
      parts.delete(create);
      shared.part.stop();
    },
  };
}
