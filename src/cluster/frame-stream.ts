import type { Connection, SocketError } from "./sockets.ts";
import { FrameBatch, FrameParser } from "./frames.ts";
import { inMicrotask } from "../base/timers.ts";

/**
 * Sends and receives frames over one connection. Frames that are sent in the same tick are combined into one
 * write.
 */
export class FrameStream {
  /** Receives each incoming frame. The handler may be replaced at any time, even from within itself. */
  onFrame: (kind: number, body: Uint8Array) => void = () => {};
  /**
   * Called once when the connection closes, unless this side closed it. `problem` is null after a graceful
   * close.
   */
  onClose: (problem: SocketError | null) => void = () => {};
  isClosed = false;
  readonly connection: Connection;
  private readonly parser: FrameParser;
  private readonly batch = new FrameBatch();
  private hasSent = false;

  /** @param onTooLong called after the stream was closed because of an oversized frame */
  constructor(connection: Connection, bodyBytesMax: number, onTooLong: () => void) {
    this.connection = connection;
    this.parser = new FrameParser(bodyBytesMax);
    const take = (kind: number, body: Uint8Array): boolean => {
      this.onFrame(kind, body);
      return !this.isClosed;
    };
    connection.open({
      onBytes: (bytes) => {
        if (this.isClosed || this.parser.push(bytes, take)) return;
        this.close();
        onTooLong();
      },
      onClose: (problem) => {
        if (this.isClosed) return;
        this.isClosed = true;
        this.onClose(problem);
      },
    });
  }

  allow(bodyBytesMax: number): void {
    this.parser.bodyBytesMax = bodyBytesMax;
  }

  get arriving(): FrameParser["arriving"] {
    return this.parser.arriving;
  }

  /** The outgoing bytes that are still buffered in this process. */
  get waitingBytes(): number {
    return this.batch.bytes + this.connection.waitingBytes;
  }

  send(kind: number, body: Uint8Array): void {
    if (this.isClosed) return;
    if (this.batch.bytes === 0) inMicrotask(() => this.flush());
    this.batch.add(kind, body);
    this.hasSent = true;
  }

  /** Whether a frame was sent since the previous call of this method. */
  hasSentAgain(): boolean {
    const { hasSent } = this;
    this.hasSent = false;
    return hasSent;
  }

  private flush(): void {
    if (!this.isClosed) this.batch.writeTo((piece) => void this.connection.write(piece));
  }

  end(): void {
    if (this.isClosed) return;
    this.flush();
    this.isClosed = true;
    this.connection.end();
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.connection.destroy();
  }
}
