/** The method `setTimeout` of sockets, and of HTTP/2 sessions and streams, on the machine's clock. */
import { TIMEOUT } from "../internals.ts";
import { runningInstance } from "../program-instance.ts";
import { Timeout } from "../../../engine/nodejs/timeout.ts";
import { internalTimeout } from "../time/timers.ts";

interface Idling {
  _onTimeout(): void;
  [TIMEOUT]?: unknown;
}

type SetTimeout = (this: Idling, delayMs: number, callback?: () => void) => unknown;

export function withMachineTimer(original: SetTimeout): SetTimeout {
  return function setTimeout(delayMs, listener) {
    const instance = runningInstance();
    const before = this[TIMEOUT];
    if (before instanceof Timeout) {
      // Some versions would use it again, as one of their own.
      before.close();
      this[TIMEOUT] = null;
    }
    try {
      return original.call(this, delayMs, listener);
    } finally {
      if (instance !== null && this[TIMEOUT] !== null && this[TIMEOUT] !== before) {
        // Node ends and refreshes what is there, whoever has made it.
        clearTimeout(this[TIMEOUT] as NodeJS.Timeout);
        const callback = (): void => this._onTimeout();
        this[TIMEOUT] = internalTimeout(instance, { callback, delayMs });
      }
    }
  };
}
