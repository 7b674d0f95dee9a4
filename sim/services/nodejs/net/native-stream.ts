/**
 * The interface through which Node's C++ code, such as TLS, uses a simulated connection. It has the same
 * operations that `net.Socket` uses, under other names, and they always complete asynchronously.
 */
import type { Socket } from "node:net";
import { Writable } from "node:stream";
import { memoized } from "../../../engine/kernel/collections.ts";
import { countAs } from "../../../engine/world/sockets/counted-bytes.ts";
import { JSStream, type Request } from "../internals.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { statusOf } from "./system-errors.ts";

export abstract class NativeStream extends JSStream {
  protected readonly instance: ProgramInstance;

  constructor(instance: ProgramInstance) {
    super();
    this.instance = instance;
  }

  /** The number of bytes that are waiting for space in the send buffer. */
  abstract readonly writeQueueSize: number;
  /** The TLS socket that wraps this connection, if any. */
  secured: Socket | null = null;
  /**
   * Returns the length from which to compute the next write's transfer time, or null to use the real length,
   * which varies in TLS.
   */
  countWrite: () => number | null = () => null;

  abstract isClosing(): boolean;
  abstract readStart(): number;
  abstract readStop(): number;
  /**
   * @returns an error number, or 0. `request` is completed later only if the write has to wait for buffer
   * space.
   */
  protected abstract write(request: Request, bytes: Uint8Array): unknown;
  abstract shutdown(request: Request): number;

  onreadstart(): number {
    return this.readStart();
  }

  onreadstop(): number {
    return this.readStop();
  }

  onwrite(native: object, chunks: readonly Uint8Array[]): number {
    const request = nativeRequest(this.instance, this.secured, (status) => this.finishWrite(native, status));
    const bytes = Buffer.concat(chunks);
    const count = this.countWrite();
    const status = this.write(request, count === null ? bytes : countAs(bytes, count)) as number;
    if (this.writeQueueSize === 0) nextTurn(this.instance, () => request.oncomplete(status));
    return 0;
  }

  onshutdown(native: object): number {
    const request = nativeRequest(this.instance, this.secured, (status) =>
      this.finishShutdown(native, status),
    );
    const status = this.shutdown(request);
    if (status !== 0) nextTurn(this.instance, () => request.oncomplete(status));
    return 0;
  }
}

type Unfinished = Map<Request, Socket | null>;

const unfinished = new WeakMap<ProgramInstance, Unfinished>();
const setImmediateNow = setImmediate;

/**
 * Tracks a pending TLS write or shutdown. Node never frees an unfinished one, which would keep the whole run
 * in memory.
 * @param finish called exactly once, at the latest when the program has ended
 */
function nativeRequest(
  instance: ProgramInstance,
  socket: Socket | null,
  finish: (status: number) => void,
): Request {
  const all = memoized(unfinished, instance, () => track(instance));
  const request: Request = { oncomplete: (status) => void (all.delete(request) && finish(status)) };
  all.set(request, socket);
  return request;
}

function track(instance: ProgramInstance): Unfinished {
  const all: Unfinished = new Map();
  // Cancel later, because Node's TLS code may be on the call stack right now.
  instance.atEnd(() => void setImmediateNow(() => cancel(all)));
  return all;
}

function cancel(all: Unfinished): void {
  for (const [request, socket] of all) {
    // Reset the socket's state, so that it cannot call back into the program that has ended.
    const _writableState: unknown = Reflect.get(new Writable(), "_writableState");
    Object.assign(socket ?? {}, { _writableState, destroy() {}, emit() {} });
    request.oncomplete(statusOf("ECANCELED"));
  }
}
