import type { Transport } from "../wire/transport/transport.ts";
import { inMicrotask } from "../base/timers.ts";

/**
 * The cache's transport over the links of a cluster. Frames that arrive before a receiver is registered are
 * dropped.
 */
export interface ClusterTransport extends Transport {
  readonly receive: (from: string, frame: Uint8Array) => void;
  /**
   * Records whether the peer's incarnation has ended. If so, a connection reset is reported now and after
   * each send to it.
   */
  readonly noteGone: (peer: string, isGone: boolean) => void;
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
  /**
   * The current peers, or null until `know` is first called. That first call always notifies the node,
   * because its write-ahead log may list peers that have since left.
   */
  let peers: readonly string[] | null = null;

  function notifyReset(peer: string): void {
    for (const callback of resetCallbacks) callback(peer);
  }

  return {
    self,
    // These are only the peers at startup. Later changes are reported through `onPeers`.
    peers: first,
    send(to, frame) {
      if (gone.has(to) && !links.isLinked(to)) inMicrotask(() => notifyReset(to));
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
