/**
 * Simulates the legacy `unenroll` and `active` functions of `node:timers`, which some Node versions still
 * have. `enroll` starts no timer, so it needs no replacement.
 */
import { Timeout } from "../../../engine/nodejs/timeout.ts";

interface Item {
  _idleTimeout?: number;
  _onTimeout?: () => void;
}

/** Simulates Node's legacy `timers.enroll` functions. @param begin the simulated `setTimeout` */
export function createEnrolled(begin: (work: () => void, delayMs: number) => Timeout) {
  const waiting = new WeakMap<Item, Timeout>();

  function unenroll(item: Item): void {
    if (item instanceof Timeout) item.close();
    waiting.get(item)?.close();
    waiting.delete(item);
    item._idleTimeout = -1;
  }

  function active(item: Item): Timeout | undefined {
    const { _idleTimeout: delayMs } = item;
    if (item instanceof Timeout) return item.refresh();
    waiting.get(item)?.close();
    if (delayMs === undefined || delayMs < 0) return undefined;
    const timer = begin(() => item._onTimeout?.(), delayMs);
    waiting.set(item, timer);
    return timer;
  }

  return {
    unenroll,
    active: (item: Item): void => void active(item),
    _unrefActive: (item: Item): void => void active(item)?.unref(),
  };
}
