/**
 * The kinds of frame. A frame consists of the body's length (four bytes, little-endian), one byte for the
 * kind, and the body.
 */

export const FRAME = {
  /** A cache protocol message, encoded by `wire/codec.ts`. */
  message: 0,
  /** A node's announcement of its state, as JSON. See `notice.ts`. */
  notice: 1,
  /** A liveness probe, to which the peer responds with a pong. */
  ping: 2,
  pong: 3,
  /** A handshake message, sent before any other frame. See `handshake.ts`. */
  greeting: 4,
  /** Announces the length of the next frame. See `long-frames.ts`. */
  announcement: 5,
} as const;

const HEAD_BYTES = 5;

/** Frames up to this size are copied into one buffer, so that a single write sends them all. */
const COPIED_BYTES_MAX = 32_768;

export class FrameBatch {
  /** The total size of the frames, including their headers. */
  bytes = 0;
  private readonly kinds: number[] = [];
  private readonly bodies: Uint8Array[] = [];

  add(kind: number, body: Uint8Array): void {
    this.kinds.push(kind);
    this.bodies.push(body);
    this.bytes += HEAD_BYTES + body.length;
  }

  /** Passes all frames to `write` in order, combining small ones, and empties the batch. */
  writeTo(write: (piece: Uint8Array) => void): void {
    const { kinds, bodies } = this;
    for (let first = 0; first < bodies.length;) {
      // Combine consecutive small frames into one buffer. A large body ends the buffer, and is written
      // without copying.
      let size = 0;
      let end = first;
      let large: Uint8Array | null = null;
      while (end < bodies.length && large === null) {
        const body = bodies[end++] as Uint8Array;
        if (body.length > COPIED_BYTES_MAX) large = body;
        size += HEAD_BYTES + (large === null ? body.length : 0);
      }
      const piece = Buffer.allocUnsafe(size);
      for (let place = 0; first < end; first++) {
        const body = bodies[first] as Uint8Array;
        piece.writeUInt32LE(body.length, place);
        piece[place + 4] = kinds[first] as number;
        place += HEAD_BYTES;
        if (body === large) continue;
        piece.set(body, place);
        place += body.length;
      }
      write(piece);
      if (large !== null) write(large);
    }
    kinds.length = 0;
    bodies.length = 0;
    this.bytes = 0;
  }
}

export class FrameParser {
  /** A frame with a longer body is rejected as soon as its header arrives. */
  bodyBytesMax: number;
  private parts: Uint8Array[] = [];
  private partBytes = 0;
  private neededBytes = HEAD_BYTES;

  constructor(bodyBytesMax: number) {
    this.bodyBytesMax = bodyBytesMax;
  }

  /**
   * The progress of the incomplete frame: its body length (0 until the header is complete), and the bytes
   * received so far.
   */
  get arriving(): { readonly bodyBytes: number; readonly hereBytes: number } {
    return { bodyBytes: this.neededBytes - HEAD_BYTES, hereBytes: this.partBytes };
  }

  /**
   * Calls `take` for each complete frame, and stops early if it returns false.
   * @returns false if a frame is too long, after which the stream cannot be parsed
   */
  push(bytes: Uint8Array, take: (kind: number, body: Uint8Array) => boolean): boolean {
    this.parts.push(bytes);
    this.partBytes += bytes.length;
    if (this.partBytes < this.neededBytes) return true;
    const all = this.parts.length === 1 ? bytes : Buffer.concat(this.parts, this.partBytes);
    let place = 0;
    this.neededBytes = HEAD_BYTES;
    while (all.length - place >= HEAD_BYTES) {
      const length = lengthAt(all, place);
      if (length > this.bodyBytesMax) return false;
      const end = place + HEAD_BYTES + length;
      if (end > all.length) {
        this.neededBytes = HEAD_BYTES + length;
        break;
      }
      const body = all.subarray(place + HEAD_BYTES, end);
      const kind = all[place + 4] as number;
      place = end;
      if (!take(kind, body)) return true;
    }
    this.parts = place < all.length ? [all.subarray(place)] : [];
    this.partBytes = all.length - place;
    return true;
  }
}

export function lengthAt(bytes: Uint8Array, place: number): number {
  const byte = (index: number): number => bytes[place + index] as number;
  return byte(0) + byte(1) * 0x100 + byte(2) * 0x1_0000 + byte(3) * 0x100_0000;
}
