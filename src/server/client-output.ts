/**
 * Writes one client's output to its socket, and queues the rest in the server's `OutputBuffers` while the
 * socket is full.
 */
import type { Connection } from "../cluster/sockets.ts";
import type { BlockedClient, Chunk, OutputBuffers } from "./output-buffers.ts";
import type { ReplyWriter } from "./protocol/reply-writer.ts";

/**
 * Longer output goes out in slices, so that each drain of the socket shows that the client is still reading.
 */
const SLICE_BYTES = 131_072;

export class ClientOutput implements BlockedClient {
  /** The socket accepts nothing more until it drains. */
  isBlocked = false;
  isClosed = false;
  queuedBytes = 0;
  readonly disconnect: () => void;
  private readonly connection: Pick<Connection, "write" | "waitingBytes">;
  private readonly buffers: OutputBuffers;
  private readonly queue: Chunk[] = [];
  /** How many bytes of the first chunk the socket has accepted. */
  private offset = 0;

  /** @param disconnect ends the connection, and must call `close` */
  constructor(connection: ClientOutput["connection"], buffers: OutputBuffers, disconnect: () => void) {
    this.connection = connection;
    this.buffers = buffers;
    this.disconnect = disconnect;
  }

  get unreadBytes(): number {
    return this.queuedBytes + this.connection.waitingBytes;
  }

  /** Takes all output from the writer, and sends or queues it. */
  send(writer: ReplyWriter): void {
    if (this.isClosed) return void writer.takeParts();
    if (!this.isBlocked && writer.size <= SLICE_BYTES) this.write(writer.take());
    else {
      this.queuedBytes += writer.size;
      for (const part of writer.takeParts()) this.queue.push(this.buffers.hold(part));
    }
    this.writeQueued();
  }

  onDrain(): void {
    this.isBlocked = false;
    this.buffers.unblock(this);
    this.writeQueued();
  }

  /** Discards the queued output, and all that is sent later. */
  close(): void {
    this.isClosed = true;
    this.queuedBytes = 0;
    for (const chunk of this.queue.splice(0)) this.buffers.release(chunk);
    this.buffers.unblock(this);
  }

  private writeQueued(): void {
    while (!this.isBlocked && this.queue.length > 0) this.write(this.takeSlice());
    if (this.isBlocked) this.buffers.enforceLimit();
  }

  private write(bytes: Uint8Array): void {
    if (this.connection.write(bytes, true) || this.isClosed) return;
    this.isBlocked = true;
    this.buffers.block(this, this.connection.waitingBytes);
  }

  private takeSlice(): Buffer {
    const first = (this.queue[0] as Chunk).bytes;
    const length = Math.min(SLICE_BYTES, this.queuedBytes);
    this.queuedBytes -= length;
    if (this.offset + length < first.length) return first.subarray(this.offset, (this.offset += length));
    // Copy the last slice of a chunk, because a view in the socket's buffer would keep the whole chunk in
    // memory after its release.
    const slice = Buffer.allocUnsafe(length);
    let finished = 0;
    let filled = 0;
    for (const chunk of this.queue) {
      const copied = chunk.bytes.copy(slice, filled, this.offset);
      filled += copied;
      this.offset += copied;
      if (this.offset < chunk.bytes.length) break;
      this.buffers.release(chunk);
      this.offset = 0;
      finished++;
    }
    this.queue.splice(0, finished);
    return slice;
  }
}
