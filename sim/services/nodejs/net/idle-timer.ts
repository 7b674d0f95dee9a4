/** Makes the `setTimeout` method of sockets, HTTP/2 sessions and HTTP/2 streams use the simulated clock. */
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
      // Remove the simulated timer, because some Node versions would reuse it as if it were a real one.
      before.close();
      this[TIMEOUT] = null;
    }
    try {
      return original.call(this, delayMs, listener);
    } finally {
      if (instance !== null && this[TIMEOUT] !== null && this[TIMEOUT] !== before) {
        // Replace Node's new timer with a simulated one. Node clears and refreshes whichever timer is in this
        // field.
        clearTimeout(this[TIMEOUT] as NodeJS.Timeout);
        const callback = (): void => this._onTimeout();
        this[TIMEOUT] = internalTimeout(instance, { callback, delayMs });
      }
    }
  };
}
