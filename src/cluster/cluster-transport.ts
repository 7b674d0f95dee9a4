import type { Transport } from "../wire/transport/transport.ts";

/** What a node sends and receives over the links of its cluster. Frames that come before anybody listens are lost. */
export interface ClusterTransport extends Transport {
  /** A frame has arrived. */
  readonly receive: (from: string, frame: Uint8Array) => void;
  /** Whether the peer's incarnation is over. Then the node is notified, and again whenever it sends something to the peer. */
  readonly noteGone: (peer: string, isGone: boolean) => void;
  /** These are the other nodes from now on. */
  readonly know: (peers: readonly string[]) => void;
}

export interface Links {
  isLinked(peer: string): boolean;
  send(to: string, message: Uint8Array): void;
}

export function createClusterTransport(
  self: string,
  first: readonly string[],
  links: Links,
): ClusterTransport {
  let take: (from: string, frame: Uint8Array) => void = () => {};
  const resetCallbacks: ((peer: string) => void)[] = [];
  const peersCallbacks: ((peers: readonly string[]) => void)[] = [];
  const gone = new Set<string>();
  /** Null until the first look, which is always told: a journal may remember nodes that have left since. */
  let peers: readonly string[] | null = null;

  function notifyReset(peer: string): void {
    for (const callback of resetCallbacks) callback(peer);
  }

  return {
    self,
    // Those of the start: whoever wants to know of others asks `onPeers`.
    peers: first,
    send(to, frame) {
      if (gone.has(to) && !links.isLinked(to)) queueMicrotask(() => notifyReset(to));
      else links.send(to, frame);
    },
    onFrame(receive) {
      take = receive;
    },
    onReset: (callback) => void resetCallbacks.push(callback),
    onPeers: (callback) => void peersCallbacks.push(callback),
    receive: (from, frame) => take(from, frame),
    noteGone(peer, isGone) {
      if (isGone === gone.has(peer)) return;
      if (!isGone) gone.delete(peer);
      else {
        gone.add(peer);
        notifyReset(peer);
      }
    },
    know(present) {
      if (present.length === peers?.length && present.every((peer, place) => peer === peers?.[place])) return;
      peers = present;
      for (const callback of peersCallbacks) callback(present);
    },
  };
}
