/**
 * A connection as Node's own C++ code uses it, such as TLS: it asks for the same as `net.Socket` does, in other words, and is always
 * answered later.
 */
import type { Socket } from "node:net";
import { countAs } from "../../../engine/world/sockets/counted-bytes.ts";
import { JSStream, type Request } from "../internals.ts";
import { type ProgramInstance, nextTurn } from "../program-instance.ts";
import { nativeRequest } from "./native-requests.ts";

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
