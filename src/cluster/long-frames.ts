/**
 * How a node knows that its peer is there while a long message arrives. Heartbeats wait behind such a message, and its bytes
 * do not count by themselves: if the length of a frame was damaged on the way, all that follows seems to be part of it, and
 * nothing can be understood any more. So the sender says the length twice, first in a frame of its own. Where both agree, each
 * part of the message counts as much as a frame. Earlier releases ignore a frame that they do not know.
 */
import type { FrameStream } from "./frame-stream.ts";
import { FRAME, lengthAt } from "./frames.ts";

/** Messages with more bytes are long, and so many bytes of them are a part. */
export const PART_BYTES = 65_536;

export function sendMessage(stream: FrameStream, message: Uint8Array): void {
  if (message.length > PART_BYTES) {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(message.length);
    stream.send(FRAME.announcement, length);
  }
  stream.send(FRAME.message, message);
}

/** Follows what arrives on one connection. */
export class LongFrames {
  private readonly stream: FrameStream;
  /** The length of the next frame, as it was said before; 0 if it was not. */
  private announcedBytes = 0;
  /** How much of the next frame has counted already. */
  private countedBytes = 0;

  constructor(stream: FrameStream) {
    this.stream = stream;
  }

  /** To be notified of each frame. */
  noteFrame(kind: number, body: Uint8Array): void {
    this.announcedBytes = kind === FRAME.announcement && body.length === 4 ? lengthAt(body, 0) : 0;
    this.countedBytes = 0;
  }

  /** Whether the next frame is a long message, and has begun to arrive. */
  get isArriving(): boolean {
    return this.announcedBytes > 0 && this.stream.arriving.bodyBytes === this.announcedBytes;
  }

  /** Whether another part of a long message is here since this was true last. */
  hasNewPart(): boolean {
    const { bodyBytes, hereBytes } = this.stream.arriving;
    if (bodyBytes !== this.announcedBytes || hereBytes - this.countedBytes < PART_BYTES) return false;
    this.countedBytes = hereBytes;
    return true;
  }
}
