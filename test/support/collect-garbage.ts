import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * Returns V8's `gc` function. The flag is process-wide, so another test thread may turn it off too early, and
 * then this retries.
 */
function exposeCollector(): () => void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("globalThis.gc") as (() => void) | undefined;
  // Turn the flag off again, so that later threads and contexts do not get a global `gc`.
  setFlagsFromString("--no-expose-gc");
  return collect ?? exposeCollector();
}

export const collectGarbage = (): void => exposeCollector()();
