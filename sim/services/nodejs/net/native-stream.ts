/**
 * A connection as Node's own C++ code uses it, such as TLS: it asks for the same as `net.Socket` does, in other words, and is always
 * answered later.
 */
import type { Socket } from "node:net";
import { Writable } from "node:stream";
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

  /** How many bytes wait for room. */
  abstract readonly writeQueueSize: number;
  /** The TLS connection that uses this one. */
  secured: Socket | null = null;
  /** What the next write counts as, where no plan decides how long it is. */
  countWrite: () => number | null = () => null;

  abstract isClosing(): boolean;
  abstract readStart(): number;
  abstract readStop(): number;
  /** @returns an error's number, or 0; `request` is completed later only when it has to wait for room */
  protected abstract write(request: Request, bytes: Uint8Array): unknown;
  /** @returns an error's number, or 0 */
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
 * The writes and shutdowns of TLS that are under way. Node keeps an unfinished one for ever, and with it the whole run.
 * @param finish called once, at the latest when the program is gone
 */
function nativeRequest(
  instance: ProgramInstance,
  socket: Socket | null,
  finish: (status: number) => void,
): Request {
  const all = unfinished.get(instance) ?? track(instance);
  const request: Request = { oncomplete: (status) => void (all.delete(request) && finish(status)) };
  all.set(request, socket);
  return request;
}

function track(instance: ProgramInstance): Unfinished {
  const all: Unfinished = new Map();
  unfinished.set(instance, all);
  // TLS may be at work right now.
  instance.atEnd(() => void setImmediateNow(() => cancel(all)));
  return all;
}

function cancel(all: Unfinished): void {
  for (const [request, socket] of all) {
    // With a blank state, the socket has no callback of the dead program to call.
    const _writableState: unknown = Reflect.get(new Writable(), "_writableState");
    Object.assign(socket ?? {}, { _writableState, destroy() {}, emit() {} });
    request.oncomplete(statusOf("ECANCELED"));
  }
}
