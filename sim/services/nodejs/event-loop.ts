/**
 * Detects when a program has finished reacting to an event: its ticks and promise jobs have run, and so has
 * everything that Node's own code deferred to the next turn of the real event loop.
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
