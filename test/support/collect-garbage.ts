import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

export function collectGarbage(): void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  // The flag is that of the process: later threads and contexts would have a global `gc`.
  setFlagsFromString("--no-expose-gc");
  collect();
}
