interface Socket {
  destroy(): unknown;
  once(event: "close", listener: () => void): unknown;
}

/**
 * Bounds the file descriptors used by connections that a listener has not admitted yet. It closes the oldest
 * connection rather than the newest, so that idle connections cannot lock out a peer or a health probe, which
 * needs only a moment.
 */
export class PendingSockets {
  private readonly sockets = new Set<Socket>();
  private readonly sizeMax: () => number;

  constructor(sizeMax: () => number) {
    this.sizeMax = sizeMax;
  }

  add(socket: Socket): void {
    for (const oldest of this.sockets) {
      if (this.sockets.size < this.sizeMax()) break;
      this.sockets.delete(oldest);
      oldest.destroy();
    }
    this.sockets.add(socket);
    socket.once("close", () => this.sockets.delete(socket));
  }

  delete(socket: Socket): void {
    this.sockets.delete(socket);
  }
}
