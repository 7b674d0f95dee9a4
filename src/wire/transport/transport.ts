/**
 * Connects a node to its peers. Messages are datagrams of bytes, which may be lost, repeated, delayed or
 * reordered.
 */
export interface Transport {
  /** The name of this node. */
  readonly self: string;
  /** All other known nodes, in a fixed order. Includes at least the other members. */
  readonly peers: readonly string[];
  /**
   * Only if nodes may come and go: calls back when they do, before the first frame of a new one. There may be
   * several listeners.
   */
  onPeers?(callback: (peers: readonly string[]) => void): void;
  /**
   * How often this node has joined, including this time. Only for a transport that has existed all the time,
   * like one within a process. The number then identifies the incarnation of the node, and a node that joins for the
   * first time has forgotten nothing.
   */
  readonly starts?: number | undefined;
  /**
   * Sends a frame without waiting. Never throws if a peer cannot be reached. Nobody may change the frame
   * afterwards, neither the sender nor the transport nor the receiver, because it may be sent again and to
   * several peers.
   */
  send(to: string, frame: Uint8Array): void;
  /** Sets the receiver of all frames. Called once, before the first frame. */
  onFrame(receive: (from: string, frame: Uint8Array) => void): void;
  /**
   * Calls back when a peer is known to be gone, because its connections were reset (it crashed) or refused
   * (it is down), and again whenever something is sent to it. A partition causes no call.
   */
  onReset(callback: (peer: string) => void): void;
}
