/**
 * Carries bytes between Node's native HTTP/2 session and its socket.
 *
 * On a real socket Node runs ticks and promise jobs after each frame. It skips them when JavaScript is on the
 * stack, as it always is here. A request and its cancellation in one packet would then give the server a
 * stream that is already destroyed. So the session reads one frame at a time, and the ticks run in between.
 */
import type { Socket } from "node:net";
import { JSStream, runTicks } from "../internals.ts";
import { statusOf } from "../net/system-errors.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { intoNative } from "./native-calls.ts";

/** RFC 9113, sections 3.4 and 4.1. A frame's header begins with the length of its payload. */
const PREFACE_BYTES = 24;
const HEADER_BYTES = 9;
const LENGTH_BYTES = 3;

export class Transport extends JSStream {
  private readonly instance: ProgramInstance;
  private readonly socket: Socket;
  private unread: Buffer = Buffer.alloc(0);
  /** The number of bytes of the current frame that the session has not read yet. */
  private leftBytes: number;
  private isPaused = false;
  private isFeeding = false;
  private readonly writes = new Set<object>();

  constructor(instance: ProgramInstance, socket: Socket, isServer: boolean) {
    super();
    this.instance = instance;
    this.socket = socket;
    this.leftBytes = isServer ? PREFACE_BYTES : 0;
    // Discard data that arrives after the session has closed.
    this.onread = () => {};
    socket.on("data", (bytes: Buffer) => {
      this.unread = this.unread.length === 0 ? bytes : Buffer.concat([this.unread, bytes]);
      this.feed();
    });
    socket.resume();
  }

  isClosing(): boolean {
    return this.socket.destroyed;
  }

  onreadstart(): number {
    this.isPaused = false;
    if (!this.instance.isOver) process.nextTick(() => this.feed());
    return 0;
  }

  onreadstop(): number {
    this.isPaused = true;
    return 0;
  }

  onwrite(request: object, chunks: readonly Uint8Array[]): number {
    if (this.instance.isOver || !this.socket.writable) return statusOf("EPIPE");
    this.writes.add(request);
    this.socket.write(Buffer.concat(chunks), (error) => this.finish(request, error ? statusOf("EPIPE") : 0));
    return 0;
  }

  /**
   * Fails all pending writes. Otherwise Node would keep them, and everything that they reference, in memory
   * forever.
   */
  cancelWrites(): void {
    for (const request of this.writes) this.finish(request, statusOf("ECANCELED"));
  }

  private finish(request: object, status: number): void {
    if (this.writes.delete(request)) intoNative(() => this.finishWrite(request, status));
  }

  private feed(): void {
    const { instance, socket } = this;
    if (this.isFeeding) return;
    this.isFeeding = true;
    while (!this.isPaused && !instance.isOver && this.unread.length > 0) {
      if (this.leftBytes === 0) {
        if (this.unread.length < LENGTH_BYTES) break;
        this.leftBytes = HEADER_BYTES + this.unread.readUIntBE(0, LENGTH_BYTES);
      }
      const part = this.unread.subarray(0, this.leftBytes);
      this.unread = this.unread.subarray(part.length);
      this.leftBytes -= part.length;
      instance.enter(() => intoNative(() => this.readBuffer(part)));
      instance.enter(runTicks);
    }
    this.isFeeding = false;
    if (this.isPaused && this.unread.length > 0) socket.pause();
    else if (!instance.isOver) socket.resume();
  }
}
