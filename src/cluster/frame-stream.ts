import type { Connection, SocketError } from "./sockets.ts";
import { FrameBatch, FrameParser } from "./frames.ts";

/** Frames over one connection. What is sent in one turn goes out in one write. */
export class FrameStream {
  /** Takes what arrives; may be replaced, also while it is called. */
  onFrame: (kind: number, body: Uint8Array) => void = () => {};
  /** Called once, unless this side has closed it. Null: ended in order. */
  onClose: (problem: SocketError | null) => void = () => {};
  isClosed = false;
  readonly connection: Connection;
  private readonly parser: FrameParser;
  private readonly batch = new FrameBatch();
  private hasSent = false;

  /** @param onTooLong the stream is closed then */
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

  /** Of the frames that may come from now on. */
  allow(bodyBytesMax: number): void {
    this.parser.bodyBytesMax = bodyBytesMax;
  }

  /** See `FrameParser`. */
  get arriving(): FrameParser["arriving"] {
    return this.parser.arriving;
  }

  /** What the other side has not taken yet, as far as this machine knows. */
  get waitingBytes(): number {
    return this.batch.bytes + this.connection.waitingBytes;
  }

  send(kind: number, body: Uint8Array): void {
    if (this.isClosed) return;
    if (this.batch.bytes === 0) queueMicrotask(() => this.flush());
    this.batch.add(kind, body);
    this.hasSent = true;
  }

  /** Whether a frame was sent since this was asked last. */
  hasSentAgain(): boolean {
    const { hasSent } = this;
    this.hasSent = false;
    return hasSent;
  }

  private flush(): void {
    if (!this.isClosed) this.batch.writeTo((piece) => void this.connection.write(piece));
  }

  /** Sends what waits, and ends it. */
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
