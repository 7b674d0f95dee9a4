import type { TLSSocket } from "node:tls";

/** About what a message of the handshake has, with its certificates. */
const HANDSHAKE_BYTES = 1000;

/** What a TLS connection writes through. */
interface Written {
  readonly bytesWritten: number;
}

/**
 * Signatures and tickets are longer at one time than at another. They are in all that is written until the handshake is over, and in what comes
 * next.
 */
export function createMeter(socket: TLSSocket, handle: Written): () => number | null {
  let isOver = false;
  let toldBytes = 0;
  return () => {
    if (isOver) return null;
    isOver = (socket as unknown as { readonly _secureEstablished: boolean })._secureEstablished;
    const { bytesWritten } = handle;
    const count = HANDSHAKE_BYTES + bytesWritten - toldBytes;
    toldBytes = bytesWritten;
    return count;
  };
}
