/**
 * Knows when all that an event of a Node program set off has settled: when its ticks and promise jobs have run, and all that Node's
 * own code has put off until the next turn of the real event loop.
 */
import type { Quiescence } from "../../engine/kernel/quiescence.ts";
import { afterWork, isWorkPending } from "./work/real-work.ts";

const setImmediateNow = setImmediate;

export function createEventLoopQuiescence(): Quiescence {
  let callback: () => void = () => {};
  const look = (): void => {
    if (isWorkPending()) afterWork(() => void setImmediateNow(look));
    else if (process.getActiveResourcesInfo().includes("Immediate")) setImmediateNow(look);
    else callback();
  };
  return {
    whenSettled(next) {
      callback = next;
      setImmediateNow(look);
    },
    yieldToEventLoop(next) {
      setImmediateNow(next);
    },
  };
}
