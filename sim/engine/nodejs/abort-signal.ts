import type { Timers } from "./timers.ts";

export function createAbortSignal(timers: Pick<Timers, "setTimeout">): typeof AbortSignal {
  const timeout = (delayMs: number): AbortSignal => {
    // Let Node throw its own error for an invalid delay.
    if (!Number.isInteger(delayMs) || delayMs < 0) return AbortSignal.timeout(delayMs);
    const controller = new AbortController();
    const expire = (): void =>
      controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
    timers.setTimeout(expire, delayMs).unref();
    return controller.signal;
  };
  return new Proxy(AbortSignal, {
    get: (target, property) =>
      property === "timeout" ? timeout : (Reflect.get(target, property, target) as unknown),
  });
}
