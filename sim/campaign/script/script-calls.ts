/** Every call that a script makes to the system under test passes through here. */
import { framesOf, type ScriptLoop } from "../../engine/run/script/script-loop.ts";

export type Settled = { readonly value: unknown } | { readonly error: unknown };

export interface ScriptCall {
  /** The machine that receives the call. */
  readonly machine: string;
  /** Describes the call, such as `get("a") on n1`. */
  readonly what: string;
  /** The call is made only for its result, so not awaiting it is a mistake. */
  readonly isRead: boolean;
  /** Sends the call and records it in the history. */
  send(done: (settled: Settled) => void): void;
  /** Whether the system made this error, as opposed to a callback of the script. */
  isSystemError(error: unknown): error is Error;
}

export class ScriptCalls {
  isClosed = false;
  private readonly loop: ScriptLoop;

  constructor(loop: ScriptLoop) {
    this.loop = loop;
  }

  requireOpen(what: string): void {
    if (this.isClosed)
      throw new Error(`${what} was called after its simulation had ended: use it inside the script`);
  }

  /** A call of the script. Code that the script leaves running when it ends gets no more responses. */
  call(request: ScriptCall, callee: (...args: never[]) => unknown): Promise<unknown> {
    const { loop } = this;
    const { what } = request;
    const step = loop.begin(what, callee);
    if (request.isRead) loop.expectAwait(step);
    return new Promise((resolve, reject) => {
      this.requireOpen(what);
      if (loop.isOver) return;
      request.send((settled) => {
        loop.end(step);
        if (loop.isOver) return;
        if ("value" in settled) return resolve(settled.value);
        const { error } = settled;
        // The error's own stack ends in the kernel, and would not show which line of the script failed.
        if (request.isSystemError(error)) error.stack = [String(error), ...framesOf(step)].join("\n");
        reject(error);
      });
    });
  }
}
