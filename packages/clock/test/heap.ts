import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * The flag belongs to the whole process, so another test thread can switch it off before the new context
 * exists.
 */
function exposeCollector(): () => void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("globalThis.gc") as (() => void) | undefined;
  // Otherwise later threads and contexts would have a global `gc`.
  setFlagsFromString("--no-expose-gc");
  return collect ?? exposeCollector();
}

const collectGarbage = exposeCollector();

export function heapAfterCollection(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}
