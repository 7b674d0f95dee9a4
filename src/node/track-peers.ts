import type { Atom } from "@phyxius/atom";
import type { Incarnations } from "../replication/membership/incarnations.ts";
import { type CacheState, newNode, withParts } from "../base/state.ts";
import type { Transport } from "../wire/transport/transport.ts";

/**
 * Keeps the node's list of peers up to date if the transport reports nodes that join or leave for good.
 * @param known all node names, including this one; updated in place
 */
export function trackPeers(
  transport: Transport,
  known: Set<string>,
  state: Atom<CacheState>,
  incarnations: Incarnations,
): void {
  transport.onPeers?.((peers) => {
    const present = new Set([transport.self, ...peers]);
    // The write-ahead log may also list nodes that have left since it was written.
    const remembered = new Set([...known, ...state.deref().incarnations.keys()]);
    const gone = [...remembered].filter((node) => !present.has(node));
    const come = peers.filter((node) => !known.has(node));
    for (const node of gone) {
      known.delete(node);
      incarnations.forget(node);
    }
    for (const node of come) known.add(node);
    state.swap((current) =>
      withParts(current, {
        nodes: current.nodes.withMutations((nodes) => {
          for (const node of gone) nodes.delete(node);
          for (const node of come) nodes.set(node, newNode(node));
        }),
      }),
    );
  });
}
