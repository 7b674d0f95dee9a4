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
   * Registers a callback for changes to `peers`. It runs before a new peer's first frame, and there may be
   * several callbacks. Omit this if the peers are fixed.
   */
  onPeers?(callback: (peers: readonly string[]) => void): void;
  /**
   * How often this node has joined, including this time. Only a transport that outlives all its nodes, such
   * as an in-process one, can provide it. The number then serves as the node's incarnation, and a node that
   * joins for the first time need not catch up.
   */
  readonly starts?: number | undefined;
  /**
   * Sends a frame without waiting, and never throws for an unreachable peer. The frame must not be modified
   * afterwards by the sender, the transport or the receiver, because it may be resent or sent to several
   * peers.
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
